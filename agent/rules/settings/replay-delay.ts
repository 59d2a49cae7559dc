// Keeps the replay delay of a reader as the CIB has it, and publishes whether the replay is on time.
import { getReplayDelaySeconds } from '../../../lib/pacemaker/node-roles.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Step } from '../../steps.ts';
import { findNode, setOwnAttribute } from '../attributes.ts';
import { formatRecoveryConf } from './recovery-conf.ts';

/**
 * Without the CIB, Pacemaker's call has the delay. One start without the delay would replay all that the reader holds
 * back.
 */
export function readOwnDelaySeconds({ snapshot, call }: RuleArguments): number {
  return getReplayDelaySeconds(findNode(snapshot, call.node) ?? call);
}

/**
 * Returns the steps of a standby's monitor. A locked server keeps its recovery.conf, which may isolate it from the
 * primary.
 */
export function maintainReplayDelay({ replayDelay }: ServerStatus, context: RuleArguments): readonly Step[] {
  const delaySeconds = readOwnDelaySeconds(context);
  const record = recordReplayDelay(replayDelay && `${replayDelay.seconds} ${replayDelay.state}`, context);
  if ((replayDelay?.seconds ?? 0) === delaySeconds || context.snapshot.lock) return record;
  const content = formatRecoveryConf(context.call, { delaySeconds });
  return [...record, { do: 'write file', file: 'recovery.conf', content }, { do: 'reload server' }];
}

export function recordReplayDelay(value: string | undefined, { snapshot, call }: RuleArguments): readonly Step[] {
  return snapshot.cluster === undefined ? [] : setOwnAttribute(snapshot, call, { key: 'replayDelay', value });
}

/**
 * Returns true if a delayed reader keeps earlier data on purpose: by its delay, or because an administrator has paused
 * the replay.
 */
export function holdsReplayBack(answer: ServerStatus | undefined): boolean {
  if (answer?.replayDelay === undefined) return false;
  return answer.replayDelay.state === 'waiting' || answer.pausedWith !== undefined;
}
