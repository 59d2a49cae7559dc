// Restores the agent's include lines while the server runs, for example after configuration management has replaced postgresql.conf.
// After a reload without these lines, a standby stops streaming, and a primary's commits wait for no standby.
import { lookAgainAfter, type Decision, type RuleArguments } from '../../decision.ts';
import { isReplicated, listPeers, type AgentCall } from '../../invocation.ts';
import { classifyServer, findPromotedNode, getServerStatus, type ServerState, type Snapshot } from '../../snapshot.ts';
import type { IncludedFile, Step } from '../../steps.ts';
import { setAttribute } from '../attributes.ts';
import { isSlotSyncEnabled } from '../sync/logical-wait.ts';
import { isSynchronousNode, recordStandby } from '../sync/standby-record.ts';
import { countNeededConfirmations, formatRepModeConf, getSyncNames, hasUnloadedSyncNames } from '../sync/sync-names.ts';

export function restoresIncludes(action: string, call: AgentCall): boolean {
  return action === 'monitor' && !call.probe && call.parameters.rep_mode !== 'none';
}

/** Returns the files that need an include line. A line for a missing file would prevent the next start. */
export function listIncludedFiles(
  { ranAsStandby, syncNames, logicalWait }: Pick<Snapshot, 'ranAsStandby' | 'syncNames' | 'logicalWait'>,
  call: AgentCall,
): readonly IncludedFile[] {
  return [
    ...(ranAsStandby === true ? (['recovery.conf'] as const) : []),
    ...(syncNames !== undefined && call.parameters.rep_mode === 'sync' ? (['rep_mode.conf'] as const) : []),
    ...(logicalWait !== undefined && isSlotSyncEnabled(call) ? (['logical_wait.conf'] as const) : []),
  ];
}

const workingStates: readonly ServerState[] = ['standby', 'primary', 'full', 'locked'];

/** Puts the repair before the steps of a monitor, which may reload or restart the server. */
export function restoreIncludesBefore(decision: Decision, context: RuleArguments): Decision {
  const { lostIncludes: files = [] } = context.snapshot;
  if (files.length === 0 || !mayRestore(context)) return decision;
  const restore: Step = { do: 'restore include lines', files };
  const withdrawal = files.includes('rep_mode.conf') && mayHaveCommittedAlone(context) ? withdrawStandbys(context) : [];
  return withdrawal.length === 0
    ? { ...decision, steps: [restore, ...decision.steps] }
    : { ...lookAgainAfter(...withdrawal, restore), otherwise: { exit: 'promoted', because: { code: 'SETTLING' } } };
}

/** The repair removes the evidence that commits have not waited. So a primary must be able to record that first. */
function mayRestore({ snapshot, call }: RuleArguments): boolean {
  if (snapshot.job?.state === 'runs' || !workingStates.includes(classifyServer(snapshot))) return false;
  return snapshot.standbySignal || (isReplicated(call) && findPromotedNode(snapshot) === call.node);
}

function mayHaveCommittedAlone({ snapshot, call }: RuleArguments): boolean {
  const answer = getServerStatus(snapshot);
  return answer === undefined
    ? !snapshot.standbySignal
    : !answer.inRecovery && hasUnloadedSyncNames(answer, snapshot, call);
}

/**
 * Records the synchronous standbys as out, so that each must catch up again. Only as many names stay as a commit needs. A standby
 * without a record must not confirm commits in place of one that has its record again.
 */
function withdrawStandbys(context: RuleArguments): readonly Step[] {
  const { snapshot, call } = context;
  const records = listPeers(call).flatMap((node) => [
    ...(isSynchronousNode(node, context) ? recordStandby(node, 'STREAMING|ASYNC', context) : []),
    ...setAttribute(snapshot, call, { node, key: 'syncPoint', value: undefined, must: true }),
  ]);
  const names = getSyncNames(snapshot);
  const needed = countNeededConfirmations(names.length, call);
  const content = formatRepModeConf(names.slice(0, needed), call.parameters.synchronous_standbys);
  return needed === names.length ? records : [...records, { do: 'write file', file: 'rep_mode.conf', content }];
}
