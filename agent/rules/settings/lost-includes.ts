// Restores include lines while the server runs, for example after configuration management has replaced
// postgresql.conf. After a reload without these lines, the region's settings are gone, and a standby stops streaming. On
// a primary that runs without the agent's config_file (agent-config.ts), commits then wait for no standby.
import { lookAgainAfter, type Decision, type RuleArguments } from '../../decision.ts';
import { isReplicated, listPeers, type AgentCall } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import {
  classifyServer,
  findPromotedNode,
  getServerStatus,
  isTurnedOffIn,
  type ServerState,
  type Snapshot,
} from '../../snapshot.ts';
import type { IncludedFile, Step } from '../../steps.ts';
import { setAttribute } from '../attributes.ts';
import { hasRestartRequest } from '../restart.ts';
import { isSlotSyncEnabled } from '../sync/logical-wait.ts';
import { isSynchronousNode, recordStandby } from '../sync/standby-record.ts';
import { countNeededConfirmations, formatRepModeConf, getSyncNames, hasUnloadedSyncNames } from '../sync/sync-names.ts';

/** While nothing needs the lines, a configuration file gets them only after it has not changed for this long. */
export const settleMs = 20_000;

/**
 * A program that has a file of the configuration open for writing postpones a reload, for at most this long after its
 * last change.
 */
export const maxWriterPauseMs = 300_000;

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

/** Puts the repairs before the steps of a monitor. */
export function restoreIncludesBefore(decision: Decision, context: RuleArguments): Decision {
  const { lacksAgentConfig, postmaster } = context.snapshot;
  const withLines = restoreLinesBefore(decision, context);
  if (lacksAgentConfig !== true || postmaster === undefined) return withLines;
  return { ...withLines, steps: [{ do: 'restore config_file' }, ...withLines.steps] };
}

/**
 * A file without the lines may be half written, or have changes that are not meant to apply yet. So the repair reloads
 * the server only if that has already lost the settings.
 */
function restoreLinesBefore(decision: Decision, context: RuleArguments): Decision {
  const { lostIncludes: files = [] } = context.snapshot;
  if (files.length === 0 || !mayRestore(context)) return decision;
  const restore: Step = { do: 'restore include lines', files };
  const withdrawal = mayHaveCommittedAlone(files, context) ? withdrawStandbys(context) : [];
  if (withdrawal.length > 0)
    return {
      ...lookAgainAfter(...withdrawal, restore),
      otherwise: { exit: 'promoted', because: { code: 'SETTLING' } },
    };
  return hasRestartRequest(context)
    ? restoreForRestart(restore, decision)
    : { ...decision, steps: [...restoreIfDue(files, decision, context.snapshot), ...decision.steps] };
}

function restoreIfDue(files: readonly IncludedFile[], { steps }: Decision, snapshot: Snapshot): readonly Step[] {
  const reloads = steps.some((step) => step.do === 'reload server');
  if (!reloads && isTurnedOffIn(snapshot, 'restore_includes')) return [];
  if (snapshot.areIncludesLoaded !== true) return [{ do: 'restore include lines', files }];
  const isDue = snapshot.isConfigSettled === true || reloads;
  return isDue ? [{ do: 'restore include lines', files, withoutReload: true }] : [];
}

/**
 * A requested restart waits for the lines, so the monitor looks again. The reload is the step whose repetition ends
 * that attempt.
 */
function restoreForRestart(restore: Step, decision: Decision): Decision {
  const { steps, then } = decision;
  if (then !== 'success' && then !== 'promoted') return { ...decision, steps: [restore, ...steps] };
  const because: Reason = { code: 'STEP_FAILED', step: 'restart', message: 'include lines are missing' };
  return { ...lookAgainAfter(restore, { do: 'reload server' }, ...steps), otherwise: { exit: then, because } };
}

/** The repair removes the evidence that commits have not waited. So a primary must be able to record that first. */
function mayRestore({ snapshot, call }: RuleArguments): boolean {
  if (snapshot.job?.state === 'runs' || !workingStates.includes(classifyServer(snapshot))) return false;
  return snapshot.standbySignal || (isReplicated(call) && findPromotedNode(snapshot) === call.node);
}

function mayHaveCommittedAlone(lost: readonly IncludedFile[], { snapshot, call }: RuleArguments): boolean {
  if (!lost.includes('rep_mode.conf')) return false;
  const answer = getServerStatus(snapshot);
  return answer === undefined
    ? !snapshot.standbySignal
    : !answer.inRecovery && hasUnloadedSyncNames(answer, snapshot, call);
}

/**
 * Records the synchronous standbys as out, so that each must catch up again. Only as many names stay as a commit needs.
 * A standby without a record must not confirm commits in place of one that has its record again.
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
