// Finds settings or states that prevent the promotion of a running standby. The agent records such an obstacle in a
// node attribute, and restarts the standby if a restart removes the obstacle.
import { formatReasonText, type Reason } from '../../reasons.ts';
import type { AgentCall } from '../../invocation.ts';
import { lookAgainAfter, type RuleArguments, type Decision } from '../../decision.ts';
import { standbyLimitNames, type StandbyLimits } from '../../../lib/postgres/settings/standby-limits.ts';
import { getServerStatus, hasLostIncludes, type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute, readAttribute } from '../attributes.ts';
import { readAllowedRejoinMethods } from '../rejoin/rejoin.ts';
import { isRecordedDisconnected } from './read-condition.ts';
import { getKnownSettings, findOverridingSettings, buildSettingOverrides, findStartRefusal } from './overrides.ts';

type HinderedReason = Extract<Reason, { code: 'STANDBY_HINDERED' }>;
/** The reasons that the attribute `obstacle` records. */
export type Obstacle = HinderedReason | Extract<Reason, { code: 'AGENT_LOCKED_OUT' | 'CONNECTIONS_FULL' }>;

/** Returns the reason why a running standby cannot be promoted as it is; undefined if none is known. */
export function findStandbyObstacle({ snapshot, call }: RuleArguments): HinderedReason | undefined {
  const paused = getServerStatus(snapshot)?.pausedWith;
  return paused === undefined
    ? findOverrideObstacle({ snapshot, call })
    : buildPausedReplayReason(paused, getKnownSettings(snapshot)?.limits);
}

function buildPausedReplayReason(here: StandbyLimits, primary: StandbyLimits | undefined): HinderedReason {
  const below = standbyLimitNames.flatMap((name) =>
    primary !== undefined && here[name] < primary[name]
      ? [`${name} is ${here[name]}, the primary's is ${primary[name]}`]
      : [],
  );
  if (below.length === 0) return { code: 'STANDBY_HINDERED', obstacle: 'REPLAY_PAUSED' };
  return { code: 'STANDBY_HINDERED', obstacle: 'LIMITS_BELOW', settings: below.join('; ') };
}

/**
 * Returns a reason if the standby is disconnected, and configured settings override the agent's settings in the running
 * server.
 */
function findOverrideObstacle({ snapshot, call }: RuleArguments): HinderedReason | undefined {
  const known = getKnownSettings(snapshot);
  if (known === undefined || !isRecordedDisconnected(snapshot, call)) return undefined;
  const inForce = findOverridingSettings(known, call).filter(({ name }) => known.given?.includes(name) !== true);
  const settings = inForce.map(({ name, instead }) => `${name} in ${instead}`).join(', ');
  return inForce.length === 0 ? undefined : { code: 'STANDBY_HINDERED', obstacle: 'SETTING_OUTRANKS', settings };
}

/** The agents of the other nodes decide by the first word, so it belongs to the state format, unlike a code. */
function formatObstacle(because: Obstacle): string {
  const text = formatReasonText(because);
  if (because.code === 'STANDBY_HINDERED') return `${because.obstacle}: ${text}`;
  return `${because.code === 'CONNECTIONS_FULL' ? 'FULL' : 'LOGIN_REFUSED'}: ${text}`;
}

/** Returns the step that records what prevents a promotion, or that deletes an old record. */
export function recordStandbyObstacle(context: RuleArguments): readonly Step[] {
  return recordObstacle(findStandbyObstacle(context), context);
}

/**
 * Returns the step that writes this node's attribute `obstacle`, from which `cfha status` on every node has the cause.
 */
export function recordObstacle(because: Obstacle | undefined, context: RuleArguments): readonly Step[] {
  return setOwnAttribute(context.snapshot, context.call, {
    key: 'obstacle',
    value: because === undefined ? undefined : formatObstacle(because),
  });
}

export function deleteStandbyObstacle(snapshot: Snapshot, call: AgentCall): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'obstacle', value: undefined });
}

/** Returns the steps that restart the standby with the agent's settings on its command line. */
export function buildStandbyRestartSteps({ snapshot, call }: RuleArguments): readonly Step[] {
  return [
    { do: 'stop server', fastSeconds: Math.min(call.parameters.stop_escalate_in_slave, call.timeoutMs / 2000) },
    { do: 'start server', ...buildSettingOverrides({ snapshot, call }) },
  ];
}

/** The time that a restart needs. If less time remains, the next monitor restarts the standby. */
const minRestartMs = 8000;

/**
 * Restarts a standby if nothing but a restart removes the obstacle to its promotion. The monitor could instead fail,
 * and leave the restart to Pacemaker. But Pacemaker would delay the start until failure-timeout has passed. The agent
 * restarts the standby once per obstacle, and only if the parameter rejoin or an administrator allows a rewind or
 * clone.
 */
export function restartToRemoveObstacle(first: readonly Step[], context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  const because = findStandbyObstacle(context);
  if (because === undefined || because.obstacle === 'REPLAY_PAUSED' || !canRestartStandby(context)) return undefined;
  if (readAttribute(snapshot, call, { node: call.node, key: 'obstacle' }) === formatObstacle(because)) return undefined;
  const steps = [...first, ...recordStandbyObstacle(context), ...buildStandbyRestartSteps(context)];
  return { ...lookAgainAfter(...steps), because, otherwise: { exit: 'success', because } };
}

function canRestartStandby(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  if (call.probe || snapshot.remainingMs < minRestartMs || hasLostIncludes(snapshot)) return false;
  return readAllowedRejoinMethods(context).methods.length > 0 && findStartRefusal(context) === undefined;
}
