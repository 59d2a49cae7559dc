// Updates the `FeedRecord` before and after `cfha feed repair`. That record is the subscription's SQL comment, and
// shows whether the global database may lack rows. A repair copies rows from the region's primary, and the region's
// standbys may still lack those rows. A failover could then leave them only in the global database. So the feed counts
// as incomplete until the subscription has confirmed a WAL message that cfha writes after the repair. The commit of
// that message waits for the region's synchronous standbys, which then also have the copied rows.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { waitForFeedCatchUp, type ComparedFeed } from '../look/comparison.ts';
import { readGlobalFacts } from '../look/global-facts.ts';
import { createFeedRecord, formatFeedCommentSql, type FeedRecord } from '../rules/continuity.ts';
import { confirmsBeforeStandbys, findSubscription, type GlobalFacts } from '../rules/facts.ts';
import { formatNames, type InspectedRegion } from '../rules/findings/finding.ts';

/**
 * Records in the subscription's SQL comment that rows may differ. Returns the former record; undefined if the
 * subscription has none.
 */
export async function beginRepair(
  { global }: ComparedFeed,
  { name }: InspectedRegion,
): Promise<FeedRecord | undefined> {
  const record = findSubscription(await readGlobalFacts(global), name)?.record;
  if (record !== undefined)
    await global.query(formatFeedCommentSql(name, { ...record, isCompared: false, unrepaired: undefined }));
  return record;
}

/**
 * `record`: the result of `beginRepair`. `coversAllTables`: the repair has tried all tables. `unrepaired`: those that
 * it could not complete.
 */
type RepairState = {
  readonly record: FeedRecord | undefined;
  readonly coversAllTables: boolean;
  readonly unrepaired?: readonly string[];
};

/**
 * Records in the subscription's SQL comment that the global database has all rows of the region. After a repair of only
 * some tables, restores the record from before the repair instead. Throws `OperationalError` if `skip` or `apply-ddl`
 * has changed the record during the repair.
 */
export async function endRepair(feed: ComparedFeed, region: InspectedRegion, before: RepairState): Promise<void> {
  const { name } = region;
  await waitForFeedCatchUp(feed);
  const global = await readGlobalFacts(feed.global);
  const record = findSubscription(global, name)?.record;
  if (record?.cause !== before.record?.cause)
    throw new OperationalError(
      `region ${feed.number}: cfha feed skip, apply-ddl or init ran during the repair. Run the same command again`,
    );
  const next = before.coversAllTables ? noteUnrepaired(createCompleteRecord(region, global), before) : before.record;
  if (next !== undefined) await feed.global.query(formatFeedCommentSql(name, next));
}

/**
 * Returns the record after a full repair. A subscription with `synchronous_commit` off or local does not wait for the
 * global database's standbys. The record then treats these standbys as asynchronous, so that a failover to them is
 * reported as a possible loss.
 */
function createCompleteRecord({ name, facts }: InspectedRegion, global: GlobalFacts): FeedRecord {
  const isEarly = confirmsBeforeStandbys(findSubscription(global, name)?.synchronousCommit ?? 'off');
  return createFeedRecord(facts, isEarly ? { ...global, standbys: 'asynchronous' } : global);
}

function noteUnrepaired(record: FeedRecord, { unrepaired = [] }: RepairState): FeedRecord {
  return unrepaired.length === 0 ? record : { ...record, isCompared: false, unrepaired: formatNames(unrepaired) };
}
