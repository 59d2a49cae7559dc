// Repeats the measurement of this standby's replay backlog.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findNode } from '../../lib/pacemaker/cib/region-view.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { createBacklogMeter } from '../../status/collect/server/backlog.ts';
import { findLocalTarget } from '../../status/collect/server/service-access.ts';
import { backlogTopic, type Backlog } from '../../status/judge/nodes/backlog.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';

export function createBacklogMeasurer(): Measurer<Backlog> {
  const measureBacklog = createBacklogMeter();
  // Finding the target starts a process, so the target is kept while it works.
  let working: ConnectionTarget | undefined;
  const measure = async (context: MeasureContext): Promise<Backlog | undefined> => {
    const kept = working;
    working = undefined;
    if (!isSettledStandby(context)) return undefined;
    const target = kept ?? (await findLocalTarget(context));
    if (target === undefined) throw new OperationalError('its server accepts no sessions');
    const backlog = await measureBacklog(target);
    working = target;
    return backlog;
  };
  return { topic: backlogTopic, intervalMs: 5000, limitMs: 10_000, measure };
}

function isSettledStandby({ view, node }: MeasureContext): boolean {
  const own = findNode(view, node);
  return own?.role === 'Unpromoted' && own.pendingOperation === undefined;
}
