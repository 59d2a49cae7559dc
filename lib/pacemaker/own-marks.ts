// Records the marks of a command that runs on a node: see marks.ts.
import { OperationalError, type Exec } from '../host/processes/exec.ts';
import { findProcess, getOwnPid } from '../host/processes/processes.ts';
import { readLocalName } from './attributes.ts';
import { forgetMarkArgv, recordMarkArgv, type Mark, type MarkKind } from './marks.ts';
import { runChecked } from '../host/processes/checked.ts';

const limit = { timeoutMs: 10_000 };

/** Names a process, so that no later process with its pid is taken for it; undefined if it has ended. */
export function nameProcess(pid: number): string | undefined {
  const found = findProcess(pid);
  return found && `${found.pid}:${found.startTicks}`;
}

async function requireLocalName(exec: Exec): Promise<string> {
  const name = await readLocalName(exec);
  if (name === '') throw new OperationalError('Pacemaker does not report the name of this node');
  return name;
}

/** Call this before the mark is set. By default the mark is undone when this process ends. */
export async function recordMark(mark: Mark, exec: Exec, owner = nameProcess(getOwnPid()) ?? ''): Promise<void> {
  await runChecked(exec, recordMarkArgv({ ...mark, owner, on: await requireLocalName(exec) }), limit);
}

/** Call this when the mark is gone, or is meant to stay. */
export async function forgetMark(kind: MarkKind, exec: Exec): Promise<void> {
  await runChecked(exec, forgetMarkArgv({ kind, on: await requireLocalName(exec) }), limit);
}
