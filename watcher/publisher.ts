// Runs the measurements of this node, and publishes their results to all nodes.
import { monotonicMs } from '../lib/host/clock.ts';
import { OperationalError, type Exec } from '../lib/host/processes/exec.ts';
import { createAlarm, repeatTask } from '../lib/host/task-loop.ts';
import { defaultLogPath } from '../lib/pacemaker/failure-log.ts';
import {
  publishMeasurementsArgv,
  renewMeasurementStamp,
  withdrawMeasurementsArgv,
} from '../lib/pacemaker/measurement-attribute.ts';
import type { WatcherContext } from './region.ts';
import { encodeEntries } from '../status/collect/measurements.ts';
import { readAskedTimes } from '../status/collect/attention.ts';
import type { Measurements } from '../status/facts/topic.ts';
import { paceTopic } from '../status/facts/topics/pace.ts';
import { findReasonNotToMeasure } from '../meta/automatic/actions.ts';
import { listTurnedOff } from '../meta/automatic/turn-off.ts';
import { startActing, type DeclaredActor } from './actor.ts';
import { createAttention } from './attention.ts';
import { describeRoles, startMeasuring, type MeasureContext, type Measurer, type Measuring } from './measurer.ts';
import { noticeRequests } from './request-notice.ts';

/** The time between two looks at the results. A look starts no process unless something is due. */
const tickMs = 1000;
/** The same while a command waits for the results. */
const hurriedTickMs = 100;
/** The age at which a reading of the CIB is replaced. */
const steadyMs = 5000;
/** The same soon after a change of roles. */
const unsettledMs = 2000;
/** The time after which an unchanged value is sent again, because a restart of Pacemaker loses it. */
const resendMs = 30_000;
/** Measurements use the last CIB for this time, if Pacemaker gives no newer one. */
const maxRegionAgeMs = 15_000;

/**
 * Measures and publishes until the signal is aborted, and then withdraws the results. `directory`: where the stamp is
 * kept.
 */
export async function publishMeasurements(
  context: WatcherContext,
  { measurers, actors = [] }: { readonly measurers: readonly Measurer[]; readonly actors?: readonly DeclaredActor[] },
  directory: string,
): Promise<void> {
  const topics = [
    ...measurers.map((one) => startMeasuring(obeyTurnOff(one), monotonicMs)),
    ...actors.map((one) => startActing(one, monotonicMs)),
  ];
  const send = createSender(context.exec);
  const attention = createAttention(monotonicMs);
  let region: MeasureContext | undefined;
  let readMs = 0;
  let roles = '';
  const toFollow = createAlarm();
  const toPublish = createAlarm();
  const notice = noticeRequests(defaultLogPath, toFollow.ring);
  const isWaking = (): boolean => !attention.mayRest() && topics.some((one) => one.isBehind());
  const isAwaited = (): boolean => region !== undefined && (attention.isRequested() || isWaking());
  const follow = async (): Promise<void> => {
    const wasResting = attention.mayRest();
    const [read, askedTimes] = await Promise.all([context.readRegion(), readAskedTimes(context.exec)]);
    region = { ...context, ...read };
    readMs = monotonicMs();
    roles = describeRoles(read);
    attention.follow(read.view, askedTimes);
    if (isAwaited() || wasResting !== attention.mayRest()) toPublish.ring();
    notice.renew();
  };
  const publish = async (): Promise<void> => {
    if (region === undefined) return;
    if (monotonicMs() - readMs > maxRegionAgeMs) {
      region = undefined;
      return send({}, roles);
    }
    for (const { advance } of topics) advance(region, attention.mayRest());
    await send(listEntries(topics, attention.mayRest() || isWaking()), roles);
    renewMeasurementStamp(directory);
  };
  await Promise.all([
    repeatTask(follow, () => (attention.isUnsettled() ? unsettledMs : steadyMs), { ...context, alarm: toFollow }),
    repeatTask(publish, () => (isAwaited() ? hurriedTickMs : tickMs), { ...context, alarm: toPublish }),
  ]);
  notice.end();
  await context.exec({ argv: withdrawMeasurementsArgv, timeoutMs: 2000 });
}

/** All topics change their stated age together, because Pacemaker logs each change. */
function listEntries(topics: readonly Measuring[], isResting: boolean): Measurements[string] {
  return {
    ...Object.fromEntries(topics.map(({ name, readEntry }) => [name, readEntry(isResting)])),
    [paceTopic.name]: { value: isResting ? 'resting' : 'attentive' },
  };
}

/** A measurement that is turned off fails, so that its topic is unknown. */
export function obeyTurnOff(measurer: Measurer): Measurer {
  const measure: Measurer['measure'] = (context) => {
    const reason = findReasonNotToMeasure(measurer.topic.name, listTurnedOff(context.view.meta));
    return reason === undefined ? measurer.measure(context) : Promise.reject(new OperationalError(reason));
  };
  return { ...measurer, measure };
}

/**
 * Returns a function that publishes a value if it or the roles have changed, or after `resendMs`. That function throws
 * on a failure.
 */
function createSender(exec: Exec): (entries: Measurements[string], roles: string) => Promise<void> {
  let sent = { value: '', roles: '', atMs: 0 };
  return async (entries, roles) => {
    const value = JSON.stringify(entries);
    if (value === sent.value && roles === sent.roles && monotonicMs() - sent.atMs < resendMs) return;
    const { code, failure, stderr } = await exec({
      argv: publishMeasurementsArgv(encodeEntries(entries)),
      timeoutMs: 3000,
    });
    if (code !== 0) throw new OperationalError(`the measurements are not published: ${failure ?? stderr.trim()}`);
    sent = { value, roles, atMs: monotonicMs() };
  };
}
