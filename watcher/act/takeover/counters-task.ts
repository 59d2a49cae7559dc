// The watcher's task that restores autovacuum's counters on a new primary.
import { findNode, isPrimary } from '../../../lib/pacemaker/cib/region-view.ts';
import { createBlame, createCounterKeeper } from '../../../lib/postgres/counters/keeper.ts';
import { findLocalTarget } from '../../../status/collect/server/service-access.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import type { WatcherContext } from '../../region.ts';
import { tableKeySchema, type TableKey } from '../../../lib/postgres/attempts/note.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { readTopic, type Topic } from '../../../status/facts/topic.ts';

/** The table whose statement has crashed this node's server. The next primary reads it before its first pass. */
const topic: Topic<TableKey> = { name: 'counters', subject: 'the cause of a crash', schema: tableKeySchema };

async function readCulprits({ view, exec }: MeasureContext): Promise<readonly TableKey[]> {
  const measurements = await readMeasurements(exec);
  const readings = view.nodes.map((node) => readTopic(measurements, node, topic));
  return readings.flatMap((reading) => ('value' in reading ? reading.value : []));
}

export function createCountersTask(readRegion: WatcherContext['readRegion']): Actor {
  const keepCounters = createCounterKeeper();
  const stop = (): void => keepCounters(undefined);
  let blame: ReturnType<typeof createBlame> | undefined;
  const act = (context: MeasureContext): Promise<TableKey | undefined> => {
    blame ??= createBlame(async () => readCulprits({ ...context, ...(await readRegion()) }));
    const { exec, log, signal } = context;
    const findTarget = async () => findLocalTarget({ ...(await readRegion()), exec });
    signal.addEventListener('abort', stop);
    keepCounters(isWorkingPrimary(context) && !signal.aborted ? { findTarget, log, blame } : undefined);
    return Promise.resolve(blame.readOwn());
  };
  return { topic, intervalMs: 5000, limitMs: 10_000, act, withdraw: stop };
}

function isWorkingPrimary({ view, node }: MeasureContext): boolean {
  const own = findNode(view, node);
  return isPrimary(view, own) && own?.pendingOperation !== 'demote' && view.quorate && !view.maintenance;
}
