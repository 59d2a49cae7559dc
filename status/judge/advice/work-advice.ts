// Keeps the status from advising against a colleague's change. Pure.
import { adviseContinuation, isProcedure } from '../../../lib/changes/unfinished.ts';
import type { Work } from '../../../lib/changes/work.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { isDisabled } from '../../../lib/pacemaker/stop-record.ts';
import type { WorkFacts } from '../../facts/topics/changes.ts';
import { act, type AnyFinding, type Remedy } from '../finding.ts';
import type { Region } from '../region.ts';
import { adviseWaitingForWork } from './wait.ts';

/** No change causes these, and none gets on while they last. */
const independentCodes: readonly string[] = ['DISK_FULL', 'DISK_NEARLY_FULL', 'DISK_READ_ONLY', 'STORAGE_STALLED'];

/** A region or a pair. `isStopped`: PostgreSQL is disabled on all nodes. */
type Situation = Readonly<{
  work: WorkFacts | undefined;
  primary: Readonly<{ name: string }> | undefined;
  isStopped: boolean;
}>;

/** Returns the finding with the remedy that holds while a change is under way or unfinished. */
export function respectWork<T extends AnyFinding>({ work, primary, view, blockingFencings }: Region, finding: T): T {
  if (blockingFencings.length > 0) return finding;
  return {
    ...finding,
    todo: adviseBesideWork({ work, primary, isStopped: isDisabled(view) }, finding) ?? finding.todo,
  };
}

/** Returns undefined if the finding's own remedy holds. A change that still asks its question has changed nothing. */
export function adviseBesideWork(situation: Situation, finding: AnyFinding): Remedy | undefined {
  const { code, todo } = finding;
  if (todo === undefined || independentCodes.includes(code)) return undefined;
  const running = situation.work?.running.find(({ isExclusive, summary }) => isExclusive && summary !== undefined);
  return running
    ? adviseWaitingForWork(running, todo, situation.primary !== undefined)
    : adviseOnUnfinished(situation, finding);
}

/**
 * A procedure may stay unfinished for weeks, so it explains only the node that it has taken out, or the region that it
 * has stopped.
 */
function adviseOnUnfinished({ work, isStopped, primary }: Situation, { node = '' }: AnyFinding): Remedy | undefined {
  const unfinished = work?.unfinished;
  if (unfinished === undefined || !isProcedure(unfinished)) return undefined;
  const isExplained = primary === undefined ? isStopped : isTakenOut(unfinished, node, primary.name);
  return isExplained ? act(adviseContinuation(unfinished)) : undefined;
}

const isTakenOut = ({ step }: Work, node: string, primary: string): boolean =>
  step?.node !== undefined && isSameNode(step.node, node) && !isSameNode(primary, node);
