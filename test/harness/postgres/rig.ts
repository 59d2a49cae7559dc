// What every run on real servers begins with: programs, a data directory to copy, and a process namespace of its own.
import { spawnSync } from 'node:child_process';
import { correctedFunctions, postgresPrograms } from '../agent/programs.ts';
import { rootsPlace, type Rig } from '../agent/side.ts';
import { initialise, postgresUser } from './base.ts';

/** A rig whose files lie under `root`, with the PostgreSQL in the directory `programs`. */
export function makeRig(root: string, programs = postgresPrograms()): Rig {
  return {
    root,
    programs,
    base: initialise(root, programs),
    functions: correctedFunctions(root),
    owner: postgresUser(),
  };
}

/**
 * Calls `prepare`, then runs the program again in new PID and System V IPC namespaces. The servers' leftovers end with
 * the namespaces. A killed postmaster leaves a shared memory segment, and with 4096 of them no server starts. The
 * namespace's first process, bash, reaps ended processes at once; the first process of a sandbox may take seconds.
 */
export async function enclosed(prepare: () => void, main: () => Promise<void>): Promise<void> {
  if (isEnclosed()) return main();
  prepare();
  process.exitCode = runEnclosed();
}

const mark = 'CFHA_ENCLOSED';

/** Whether this program runs in such namespaces. */
export function isEnclosed(): boolean {
  return process.env[mark] !== undefined;
}

/** Runs this program once more, with the same arguments, in such namespaces; its exit code. */
export function runEnclosed(env: Readonly<Record<string, string>> = {}): number {
  // What the agents of a run hold as root is in a place of its own as well.
  const bash = [
    'bash',
    '-c',
    `mkdir -p ${rootsPlace} && mount -t tmpfs -o mode=755 cfha ${rootsPlace} || exit 1; "$@"; exit $?`,
    'bash',
    process.execPath,
    ...process.argv.slice(1),
  ];
  const { status } = spawnSync('unshare', ['--ipc', '--pid', '--fork', '--mount-proc', '--kill-child', ...bash], {
    stdio: 'inherit',
    env: { ...process.env, ...env, [mark]: '1' },
  });
  return status ?? 1;
}
