// Decides what an action does while the server recovers. Pacemaker stops the server after a failed action, which
// discards the work done. So an action whose recovery advances succeeds before its timeout, and the monitors complete
// that action. docs/decisions/0040.
import type { RecoveryPurpose } from '../../../meta/recovery-record.ts';
import {
  calculateElapsedMs,
  exit,
  exitAfter,
  lookAgainAfter,
  type Decision,
  type RuleArguments,
} from '../../decision.ts';
import { isReplicated } from '../../invocation.ts';
import { classifyServer, getServerStatus } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute } from '../attributes.ts';
import { isPromotionOrdered } from '../election/timeline-record.ts';
import { clearPromotionPath, finishPromotion, restartBeforePromotion } from '../promote.ts';
import { banThisNode, electThisNode } from '../promotion-score.ts';
import { isRestartUnderWay } from '../restart.ts';
import { restartWithoutArchive } from '../settings/recovery-archive.ts';
import { finishStandbyStart } from '../start.ts';
import {
  calculateRecordIntervalMs,
  findRecoveryFailure,
  hasPromotedRole,
  isAdvancing,
  isPromotionUnderWay,
  isTimeUp,
  readRecoveryRecord,
  recordRecovery,
} from './progress.ts';
import { hasReadyStandby } from './ready-standby.ts';
import { delaysPrimaryRecovery, hasWorkingPrimary } from '../rejoin/lost-primary.ts';

/** Returns the decision of an action. `decideByTable` decides unless a recovery runs or has just ended. */
export function followRecovery(action: string, context: RuleArguments, decideByTable: () => Decision): Decision {
  // The background job that rewinds or clones this node follows the recovery of its server itself.
  if (context.snapshot.job?.state === 'runs') return decideByTable();
  if (isPromotionHidden(action, context))
    return exit('promoted', { code: 'CLUSTER_UNREADABLE', message: context.snapshot.clusterFailure ?? '' });
  const purpose = findPurpose(action, context);
  return purpose === undefined
    ? deleteRecordAtExit(concludeRecovery(action, context) ?? decideByTable(), context)
    : awaitRecovery({ action, purpose }, context);
}

/** Without the CIB, only PGSQL.lock shows that a standby is being promoted. */
function isPromotionHidden(action: string, { snapshot, call }: RuleArguments): boolean {
  const isBlindMonitor = action === 'monitor' && !call.probe && isReplicated(call) && snapshot.cluster === undefined;
  return isBlindMonitor && isPromotionOrdered(snapshot) && classifyServer(snapshot) === 'standby';
}

/** Returns what the running recovery belongs to; undefined if there is none, or if it must not outlast this action. */
function findPurpose(action: string, context: RuleArguments): RecoveryPurpose | undefined {
  const { snapshot, call } = context;
  if (snapshot.recovery === undefined) return undefined;
  if (isPromotionUnderWay(action, context)) return 'promotion';
  if (!isRecoveringInRole(action, context)) return undefined;
  return action === 'start' || readRecoveryRecord(call.node, context)?.purpose === 'start' ? 'start' : 'restart';
}

/** A server that will come up as a primary must have that role in Pacemaker. */
function isRecoveringInRole(action: string, context: RuleArguments): boolean {
  if (willBePrimary(context)) return action === 'monitor' && hasPromotedRole(context);
  return action === 'monitor' || action === 'start';
}

const willBePrimary = ({ snapshot, call }: RuleArguments): boolean => isReplicated(call) && !snapshot.standbySignal;

type Awaited = { readonly action: string; readonly purpose: RecoveryPurpose };

function awaitRecovery(awaited: Awaited, context: RuleArguments): Decision {
  const failure = findRecoveryFailure(context);
  if (failure !== undefined) return exit('generic', failure);
  const restart = isTimeUp(context) ? undefined : removeObstacle(awaited, context);
  if (restart !== undefined) return restart;
  if (prefersFailover(awaited, context))
    return hasCrashGraceEnded(context) ? giveUpRecovery(awaited, context) : keepWaiting(awaited, context);
  return mayLeaveToNextAction(awaited, context) ? leaveToNextAction(awaited, context) : keepWaiting(awaited, context);
}

/** The demotion asks the server nothing, so only the record tells it that no clean shutdown is possible. */
const giveUpRecovery = ({ purpose }: Awaited, context: RuleArguments): Decision =>
  exitAfter('generic', recordRecovery(purpose, context), { code: 'RECOVERY_TOO_LONG' });

/** A small server is back sooner than a standby could be promoted. A large one can take minutes. */
const crashGraceMs = 5000;

const hasCrashGraceEnded = (context: RuleArguments): boolean =>
  isTimeUp(context) || calculateElapsedMs(context) >= crashGraceMs;

/** A primary that has crashed gets only a few seconds, if a standby can take over. */
function prefersFailover({ purpose }: Awaited, context: RuleArguments): boolean {
  const hasCrashed = purpose === 'restart' && willBePrimary(context) && !isRestartUnderWay(context);
  return hasCrashed && !context.call.probe && hasReadyStandby(context);
}

function removeObstacle({ purpose }: Awaited, { snapshot, call }: RuleArguments): Decision | undefined {
  if (call.probe) return undefined;
  return purpose === 'promotion'
    ? restartBeforePromotion(snapshot, call)
    : restartWithoutArchive('start', snapshot, call);
}

/**
 * A start or promotion uses its whole time, unless a lost primary waits for that start. A monitor ends once it has seen
 * an advance, because it blocks other actions on this node.
 */
function mayLeaveToNextAction({ action }: Awaited, context: RuleArguments): boolean {
  if (!isAdvancing(context.snapshot, context.call)) return false;
  const isBlocking = action === 'monitor' || (action === 'start' && delaysPrimaryRecovery(context));
  return isTimeUp(context) || (isBlocking && isLongRecovery(context));
}

function isLongRecovery(context: RuleArguments): boolean {
  const { call } = context;
  return (
    readRecoveryRecord(call.node, context) !== undefined ||
    calculateElapsedMs(context) >= calculateRecordIntervalMs(call)
  );
}

function leaveToNextAction({ action, purpose }: Awaited, context: RuleArguments): Decision {
  const isPromoted = purpose === 'promotion' || willBePrimary(context);
  const score = isReplicated(context.call) ? (isPromoted ? electThisNode : banThisNode)(context) : [];
  // Only the record tells the next action what it must complete.
  const isRecorded = readRecoveryRecord(context.call.node, context)?.purpose === purpose;
  const record = recordRecovery(purpose, context).map((step) => (isRecorded ? step : { ...step, must: true as const }));
  const code = isPromoted && action === 'monitor' ? 'promoted' : 'success';
  return exitAfter(code, [...record, ...score], { code: 'RECOVERING', purpose });
}

/** The primary, or the standby that could take over, may be lost during a wait. */
function dependsOnPeer(awaited: Awaited, context: RuleArguments): boolean {
  if (prefersFailover(awaited, context)) return true;
  return isLongRecovery(context) && awaited.action === 'start' && hasWorkingPrimary(context.snapshot);
}

function keepWaiting(awaited: Awaited, context: RuleArguments): Decision {
  const { purpose } = awaited;
  const { snapshot } = context;
  const record = isLongRecovery(context) ? recordRecovery(purpose, context) : [];
  if (dependsOnPeer(awaited, context))
    return lookAgainAfter(...record, { do: 'wait', ms: isLongRecovery(context) ? 1000 : 200, rereadsCib: true });
  // After a second, a failed write is repeated with another value. The loop would end the action for the same step.
  const wait: Step = { do: 'wait', ms: record.length > 0 ? 1000 : 200 };
  if (purpose !== 'promotion' || classifyServer(snapshot) === 'starting') return lookAgainAfter(...record, wait);
  return lookAgainAfter(...record, ...clearPromotionPath(getServerStatus(snapshot)), { do: 'continue promotion' });
}

/** Returns what remains to do after a recovery; undefined if that is the usual work of the action. */
function concludeRecovery(action: string, context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  const inherited = action === 'monitor' ? readRecoveryRecord(call.node, context)?.purpose : undefined;
  switch (classifyServer(snapshot)) {
    case 'stopped':
      return reportEndedServer(context);
    case 'standby':
      return inherited === 'start' ? finishStandbyStart(snapshot, call) : undefined;
    case 'primary':
      return isPromotionEnding(action, inherited, context) ? completePromotion(action, context) : undefined;
    default:
      return undefined;
  }
}

function reportEndedServer({ snapshot: { order, cause = '' } }: RuleArguments): Decision | undefined {
  if (order === undefined) return undefined;
  return exitAfter('generic', order.to === 'start' ? [{ do: 'report ended server' }] : [], {
    code: 'SERVER_FAILED',
    at: 'run',
    cause,
  });
}

function isPromotionEnding(action: string, inherited: RecoveryPurpose | undefined, context: RuleArguments): boolean {
  if (action === 'promote') return context.snapshot.order?.isDone === false;
  return inherited === 'promotion' && hasPromotedRole(context);
}

function completePromotion(action: string, { snapshot, call }: RuleArguments): Decision {
  const decision = finishPromotion(snapshot, call);
  const success = action === 'monitor' ? 'promoted' : 'success';
  if (decision.otherwise !== undefined) return { ...decision, otherwise: { ...decision.otherwise, exit: success } };
  return decision.then === 'success'
    ? { ...decision, steps: [...decision.steps, { do: 'archive first segment' }], then: success }
    : decision;
}

/**
 * A start or promotion keeps its record while the server refuses the agent's query, because a later monitor must
 * complete it.
 */
function deleteRecordAtExit(decision: Decision, context: RuleArguments): Decision {
  const { snapshot, call } = context;
  const purpose = readRecoveryRecord(call.node, context)?.purpose;
  if (decision.then === 'look again' || purpose === undefined) return decision;
  if (purpose !== 'restart' && !['stopped', 'standby', 'primary'].includes(classifyServer(snapshot))) return decision;
  return {
    ...decision,
    steps: [...decision.steps, ...setOwnAttribute(snapshot, call, { key: 'recovery', value: undefined })],
  };
}
