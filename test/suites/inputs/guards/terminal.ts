// Programs of postgres, which root starts at a terminal. script(1) provides the terminal.
import { join } from 'node:path';
import { readText } from '../../../../lib/host/files/disk.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { findProcess } from '../../../../lib/host/processes/processes.ts';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

const callerArgv = (way: string, text: string): Argv => [
  process.execPath,
  join(import.meta.dirname, 'caller.ts'),
  way,
  text,
];

/** The program also inherits the terminal as descriptor 200. */
const atTerminal = (argv: Argv): Argv => [
  'env',
  'SHELL=/bin/bash',
  'script',
  '-qec',
  `exec ${formatCommandLine(argv)} 200>&1`,
  '/dev/null',
];

const lookScript = `found=none
if (: </dev/tty) 2>/dev/null; then found=opens; fi
for descriptor in /proc/$$/fd/*; do if [ -t "\${descriptor##*/}" ]; then found=$found+inherits; fi; done
echo "$found"`;

async function lookForTerminal(way: string): Promise<readonly string[]> {
  return (await must(atTerminal(callerArgv(way, lookScript)))).trim().split(/\s+/);
}

type Ending = Readonly<{ way: string; signal: NodeJS.Signals; hasTerminal: boolean }>;

/** Signals the caller's process group, as a terminal and Pacemaker do. */
async function expectChildToEnd({ root }: Server, { way, signal, hasTerminal }: Ending): Promise<void> {
  const file = join(root, [way, signal, hasTerminal].join('-'));
  const argv = callerArgv(way, `sleep 1; echo $$ >${file}; exec sleep 3600`);
  const running = localExec({ argv: hasTerminal ? atTerminal(argv) : argv });
  const child = await waitUntil('the program runs', () => findProcess(Number(readText(file))), 300);
  const caller = findProcess(child.parent)?.parent ?? 0;
  expect(caller > 1, 'runuser has a parent');
  process.kill(-caller, signal);
  await waitUntil(`the program of ${file} ends`, () => findProcess(child.pid) === undefined, 300);
  await running;
}

const endings: readonly Ending[] = [
  { way: 'runuser', signal: 'SIGINT', hasTerminal: true },
  { way: 'patient', signal: 'SIGINT', hasTerminal: true },
  { way: 'runuser', signal: 'SIGKILL', hasTerminal: true },
  { way: 'runuser', signal: 'SIGKILL', hasTerminal: false },
];

export const terminalCases: readonly Case<Server>[] = [
  {
    name: 'a program of postgres has no access to the terminal of root',
    level: 'release',
    labels: ['security'],
    play: async () => {
      expectEqual(await lookForTerminal('unguarded'), ['opens+inherits'], 'without cfha');
      expectEqual(await lookForTerminal('all'), Array<string>(6).fill('none'), 'in each way of cfha');
    },
  },
  {
    name: 'a program of postgres ends with Ctrl-C, and when its caller is killed',
    level: 'full',
    play: async (server) => {
      await Promise.all(endings.map((ending) => expectChildToEnd(server, ending)));
    },
  },
];
