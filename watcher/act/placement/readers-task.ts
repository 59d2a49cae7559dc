// The watcher's task for the readers' virtual IP. The primary measures the standbys, and marks one with a node
// attribute.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import {
  findNode,
  findPrimaryNode,
  getNodeName,
  isPrimary,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { choiceAttribute } from '../../../lib/pacemaker/placement/readers-vip.ts';
import { readLsn, readText, requireRow } from '../../../lib/postgres/client/row.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { readersTopic, type ReadersChoice } from '../../../status/facts/topics/placement.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { readTopic } from '../../../status/facts/topic.ts';
import { findLocalTarget, queryRows } from '../../../status/collect/server/service-access.ts';
import type { WatcherContext } from '../../region.ts';
import { writeAttribute } from '../../../operate/roles/change/programs.ts';
import { addLagSample, emptyLagMemory, type LagSample, chooseReadersNode, isChosen } from './readers-rules.ts';

const statements = [
  'select pg_current_wal_flush_lsn()::text as flushed',
  `select application_name as name, replay_lsn::text as replayed from pg_stat_replication
 where state = 'streaming' and replay_lsn is not null order by backend_start`,
];

async function takeSample(context: MeasureContext): Promise<LagSample> {
  const target = await findLocalTarget(context);
  if (target === undefined) throw new OperationalError('its server accepts no sessions');
  const [[own] = [], senders = []] = await queryRows(target, statements);
  // Of several senders with one name, the newest counts.
  const replayed = new Map(
    senders.map((row) => [getNodeName(findNode(context.view, readText(row, 'name'))), readLsn(row, 'replayed')]),
  );
  return { atMs: monotonicMs(), flushed: readLsn(requireRow(own), 'flushed'), replayed };
}

/** A changed attribute makes Pacemaker plan again, which must not happen in the middle of a change of roles. */
function isPrimarySettled(view: View): boolean {
  const primary = findPrimaryNode(view);
  return isPrimary(view, primary) && primary?.pendingOperation === undefined;
}

const unmark = (node: string, exec: Exec): Promise<void> =>
  writeAttribute({ ...choiceAttribute, node, value: undefined }, exec);

/** Marks the new standby first, so that the address does not visit the primary. */
async function recordChoice({ view, exec }: MeasureContext, { standby }: ReadersChoice): Promise<void> {
  const marked = view.nodes.filter(isChosen).map(getNodeName);
  if (standby !== undefined && !marked.includes(standby))
    await writeAttribute({ ...choiceAttribute, node: standby }, exec);
  for (const node of marked.filter((name) => name !== standby)) await unmark(node, exec);
}

function createChooser(readRegion: WatcherContext['readRegion']): Actor<ReadersChoice>['act'] {
  let memory = emptyLagMemory;
  return async (earlier) => {
    const sample = await takeSample(earlier);
    const context = { ...earlier, ...(await readRegion()) };
    const { view, node, log } = context;
    if (view.readersVip === undefined || !isPrimarySettled(view) || !isPrimary(view, findNode(view, node)))
      return undefined;
    memory = addLagSample(memory, sample, {
      standbys: view.nodes.map(getNodeName),
      limitMs: view.readersVip.maxLagSeconds * 1000,
    });
    const choice = chooseReadersNode(view, view.readersVip, memory);
    await recordChoice(context, choice);
    if (choice.standby !== view.nodes.find(isChosen)?.name)
      log(`readers go to ${choice.standby ?? 'the primary'}: ${choice.because}`);
    return choice;
  };
}

/** Longer than a restart of the primary's watcher. */
const maxUnmeasuredMs = 30_000;

async function isOwnLagUnmeasured({ view, node, exec }: MeasureContext): Promise<boolean> {
  const primary = findPrimaryNode(view);
  if (primary === undefined || !isChosen(findNode(view, node)) || !isPrimarySettled(view)) return false;
  return 'unknown' in readTopic(await readMeasurements(exec), primary, readersTopic);
}

/**
 * Returns a function that removes this node's mark when the primary has ceased to measure, as after the removal of the
 * address.
 */
function createMarkGuard(): (context: MeasureContext) => Promise<void> {
  let sinceMs: number | undefined;
  return async (context) => {
    sinceMs = (await isOwnLagUnmeasured(context)) ? (sinceMs ?? monotonicMs()) : undefined;
    if (sinceMs === undefined || monotonicMs() - sinceMs < maxUnmeasuredMs) return;
    await unmark(context.node, context.exec);
    sinceMs = undefined;
    context.log(`${context.node} no longer serves readers: the primary does not measure its lag`);
  };
}

/** `readRegion` must refuse a region whose agent is not cfpgsql. */
export function createReadersTask(readRegion: WatcherContext['readRegion']): Actor<ReadersChoice> {
  const guardMark = createMarkGuard();
  let choose = createChooser(readRegion);
  const act = async (context: MeasureContext): Promise<ReadersChoice | undefined> => {
    const { view, node } = context;
    if (view.readersVip !== undefined && findNode(view, node)?.role === 'Promoted') return choose(context);
    choose = createChooser(readRegion);
    await guardMark(context);
    return undefined;
  };
  return { topic: readersTopic, intervalMs: 3000, limitMs: 20_000, act };
}
