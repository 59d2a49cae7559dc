// The watcher's task for `cluster.warm_standby`: the primary lists its cached pages, and each standby that can be
// promoted reads them.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { findNode, isPrimary } from '../../../lib/pacemaker/cib/region-view.ts';
import { isReader } from '../../../lib/pacemaker/node-roles.ts';
import { fetchPageList, warmStandby, writePageList } from '../../../lib/postgres/warming/warming.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { readPrimaryTarget } from '../../../status/collect/commit/on-primary.ts';
import { createMonitorContext } from '../../../status/collect/server/local-query.ts';
import { findLocalTarget } from '../../../status/collect/server/service-access.ts';
import type { Actor } from '../../actor.ts';
import { isSettled, type MeasureContext } from '../../measurer.ts';

const intervalMs = 300_000;
const firstRetryMs = 60_000;
const maxRetryMs = 3_600_000;

export function createWarmingTask(): Actor {
  let dueMs = 0;
  let retryMs = firstRetryMs;
  let hasLogged = false;
  const act = async (context: MeasureContext): Promise<undefined> => {
    if (monotonicMs() < dueMs || !takesPart(context)) return;
    // The pauses after failures grow, because the server logs each one, and a statement may still wait for its disk.
    dueMs = monotonicMs() + retryMs;
    retryMs = Math.min(2 * retryMs, maxRetryMs);
    const bytes = await renewCache(context);
    retryMs = firstRetryMs;
    if (bytes === undefined) return;
    dueMs = monotonicMs() + intervalMs;
    if (bytes > 0 && !hasLogged)
      context.log(`this standby is warm: it has read ${formatSize(bytes)} that the primary has in its buffers`);
    hasLogged = bytes > 0;
  };
  return { topic: { name: 'warming' }, intervalMs: 30_000, limitMs: 86_400_000, act };
}

function takesPart(context: MeasureContext): boolean {
  const { view, node } = context;
  return isSettled(context) && !view.maintenance && !isReader(findNode(view, node));
}

/** Returns the bytes that this node has read; undefined if a server is not ready. */
async function renewCache(context: MeasureContext): Promise<number | undefined> {
  const { view, node, exec, signal } = context;
  const own = await findLocalTarget(context);
  if (own === undefined) return undefined;
  if (isPrimary(view, findNode(view, node))) return writePageList(own, context.log).then(() => 0);
  const agent = await createMonitorContext(view, exec, node);
  const pages = agent && (await fetchPageList(await readPrimaryTarget(agent)));
  return pages && warmStandby(own, pages, signal);
}
