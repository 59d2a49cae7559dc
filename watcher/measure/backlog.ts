// Repeats the measurements of this standby's replay: its backlog, and on a delayed reader the time of its data.
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import { getReplayDelaySeconds } from '../../lib/pacemaker/node-roles.ts';
import { createBacklogMeter } from '../../status/collect/server/backlog.ts';
import { measureDataTime } from '../../status/collect/server/data-time.ts';
import { keepLocalTarget } from '../../status/collect/server/service-access.ts';
import { dataTimeTopic, type DataTime } from '../../status/facts/topics/data-time.ts';
import { backlogTopic, type Backlog } from '../../status/judge/nodes/backlog.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';
import { selectQueryRunner, type StandingSession } from '../standing-session.ts';

export function createBacklogMeasurer(session: StandingSession): Measurer<Backlog> {
  const measureBacklog = createBacklogMeter();
  const withTarget = keepLocalTarget();
  const measure = (context: MeasureContext): Promise<Backlog | undefined> =>
    isSettledStandby(context)
      ? withTarget(context, (target) => measureBacklog({ ...target, via: selectQueryRunner(session, context) }))
      : Promise.resolve(undefined);
  return { topic: backlogTopic, intervalMs: 5000, limitMs: 10_000, measure };
}

export function createDataTimeMeasurer(session: StandingSession): Measurer<DataTime> {
  const withTarget = keepLocalTarget();
  const measure = (context: MeasureContext): Promise<DataTime | undefined> =>
    isSettledStandby(context) && getReplayDelaySeconds(findNode(context.view, context.node)) > 0
      ? withTarget(context, (target) => measureDataTime({ ...target, via: selectQueryRunner(session, context) }))
      : Promise.resolve(undefined);
  return { topic: dataTimeTopic, intervalMs: 20_000, limitMs: 10_000, measure };
}

function isSettledStandby({ view, node }: MeasureContext): boolean {
  const own = findNode(view, node);
  return own?.role === 'Unpromoted' && own.pendingOperation === undefined;
}
