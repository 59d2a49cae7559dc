// Decides whether the global database has received every change of a region. PostgreSQL continues a subscription with
// any slot of the right name, and reports nothing if changes are missing. So cfha records in the subscription's SQL
// comment the region's system identifier and timeline from the time when the slot was created. See docs/decisions/0026.
import { parseJson } from '../../lib/json.ts';
import { quoteIdentifier, quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import { feedRecordPrefix } from '../../meta/feed/marks.ts';

/** The system identifier and the timeline of a primary. The timeline rises with each promotion. */
export type SystemAndTimeline = { readonly system: string; readonly timeline: number };

/**
 * What cfha stores in a subscription's SQL comment to detect missed changes. `system` and `timeline` are the region's
 * values from the time when the slot was created. While `cfha feed repair` replaces the slot, `timeline` is 0.
 */
export type FeedRecord = SystemAndTimeline & {
  /**
   * The timeline of the global database when the record was created. Missing if that database has synchronous standbys,
   * because its failover then loses no rows.
   */
  readonly globalTimeline?: number | undefined;
  /**
   * False while rows may differ: after a skipped transaction, a new slot or DDL that computes values, and during a
   * repair. Becomes true again when a repair of all tables has finished.
   */
  readonly isCompared: boolean;
  /**
   * Identifies the last run of `cfha feed skip` or `cfha feed apply-ddl` that has set `isCompared` to false. A repair
   * that started before that run may have missed the new differences, and so must not set `isCompared` to true.
   */
  readonly cause?: string | undefined;
  /** The tables that the last repair of all tables could not complete, as a text for the status. */
  readonly unrepaired?: string | undefined;
};

/** Returns the `FeedRecord` in a subscription's SQL comment; undefined if the comment contains none. */
export function parseFeedRecord(comment: string | null): FeedRecord | undefined {
  if (comment?.startsWith(feedRecordPrefix) !== true) return undefined;
  const record = parseJson(comment.slice(feedRecordPrefix.length)) as Partial<FeedRecord> | null | undefined;
  return typeof record?.system === 'string' && typeof record.timeline === 'number' ? (record as FeedRecord) : undefined;
}

export function formatFeedCommentSql(subscription: string, record: FeedRecord): string {
  return `comment on subscription ${quoteIdentifier(subscription)} is ${quoteLiteral(feedRecordPrefix + JSON.stringify(record))}`;
}

/** Returns the `FeedRecord` for a feed whose rows are all in the global database now. */
export function createFeedRecord(
  region: SystemAndTimeline,
  global: Readonly<{ timeline: number; standbys: string }>,
): FeedRecord {
  const globalTimeline = global.standbys === 'synchronous' ? undefined : global.timeline;
  return { system: region.system, timeline: region.timeline, globalTimeline, isCompared: true };
}

/**
 * The facts that show whether the global database has missed changes: the values that cfha recorded earlier, and the
 * current values.
 */
export type ContinuityFacts = {
  readonly record: FeedRecord | undefined;
  /** `upgrade`: the value of `upgradeSetting`. */
  readonly region: SystemAndTimeline & { readonly upgrade?: string | undefined };
  /**
   * `isCopiedToStandbys`: the standbys have synchronised copies of the slot, so the slot stays valid after a promotion.
   */
  readonly slot:
    Readonly<{ walStatus: string; isCopiedToStandbys: boolean; otherDatabase?: string | undefined }> | undefined;
  readonly globalTimeline: number;
};

/**
 * Why the global database may lack rows. `lost`: the feed needs a new slot and a comparison. `incomplete`: the slot is
 * valid, and the rows need a comparison.
 */
export type MissingRowsCause = { readonly state: 'lost' | 'incomplete'; readonly reason: string };

/** Returns why rows may be missing in the global database; undefined if no reason is known. */
export function findMissingRowsCause(facts: ContinuityFacts): MissingRowsCause | undefined {
  const lost = describeForeignSlot(facts.slot) ?? findSlotLoss(facts);
  if (lost !== undefined) return { state: 'lost', reason: lost };
  const { record, globalTimeline } = facts;
  if (record === undefined) return undefined;
  if (record.unrepaired !== undefined) return { state: 'incomplete', reason: describeUnrepaired(record.unrepaired) };
  if (!record.isCompared)
    return {
      state: 'incomplete',
      reason:
        'a full repair is pending after a skipped transaction, a new slot, a changed publication, apply-ddl, a return to earlier data or an unfinished repair',
    };
  if ((record.globalTimeline ?? globalTimeline) === globalTimeline) return undefined;
  return { state: 'incomplete', reason: 'the global database was promoted without synchronous standbys' };
}

/** A slot confirms the WAL of all databases of its server, so its progress does not show which database it reads. */
export function describeForeignSlot(slot: ContinuityFacts['slot']): string | undefined {
  const database = slot?.otherDatabase;
  return database === undefined ? undefined : `the slot belongs to the database ${database}`;
}

/** Returns why the region's slot may no longer deliver every change; undefined if the slot is still valid. */
function findSlotLoss({ record, region, slot }: ContinuityFacts): string | undefined {
  if (slot === undefined) return 'the primary of the region has no slot for this feed';
  if (slot.walStatus === 'lost') return 'the slot has exceeded max_slot_wal_keep_size';
  if (record === undefined) return undefined;
  if (record.timeline === 0) return 'a repair has not finished replacing the slot';
  if (record.system !== region.system) return 'the system identifier of the region has changed';
  if (!isPromotedSince(record, region) || slot.isCopiedToStandbys) return undefined;
  return `the slot is from timeline ${record.timeline}, and the region was promoted since then`;
}

/**
 * Returns true if the region was promoted after the `FeedRecord` was created, by `cfha feed init` or by a repair of all
 * tables.
 */
export const isPromotedSince = (record: FeedRecord | undefined, region: SystemAndTimeline): boolean =>
  record !== undefined && record.timeline !== region.timeline;

/**
 * Returns why only an administrator is allowed to start the repair; undefined if `cfha feed repair --watch` can start
 * it. A repair deletes the rows that the region lacks, so it starts automatically only if the region is evidently the
 * same database as before.
 */
export function findAutomaticRepairObstacle(facts: ContinuityFacts, isEnabled: boolean): string | undefined {
  const { record, region } = facts;
  if (record === undefined) return 'the subscription has no record of the region’s system identifier and timeline';
  const { system, timeline } = record.system === region.system ? region : findPredecessor(region);
  if (record.system !== system) return 'the system identifier of the region has changed';
  if (timeline < record.timeline) return 'the region is on an earlier timeline than before';
  if (!isEnabled && record.timeline !== 0) return 'the feed is paused';
  return describeForeignSlot(facts.slot) ?? findFutileRepair(facts);
}

/**
 * Returns the server from which `cfha upgrade-postgres` has made the region's data; otherwise the region itself. A dump
 * carries a foreign note.
 */
function findPredecessor(region: ContinuityFacts['region']): SystemAndTimeline {
  const [, successor, system = '', timeline] = /^(\S+) (\S+) (\d+)$/.exec(region.upgrade ?? '') ?? [];
  return successor === region.system ? { system, timeline: Number(timeline) } : region;
}

const describeUnrepaired = (tables: string): string =>
  `the last repair could not complete ${tables}; cfha feed repair prints what to change`;

/**
 * Returns why another repair would read all rows in vain: the last one left some tables, and nothing has happened
 * since.
 */
function findFutileRepair(facts: ContinuityFacts): string | undefined {
  const { record } = facts;
  if (record?.unrepaired === undefined || record.cause !== undefined) return undefined;
  const newer = findMissingRowsCause({ ...facts, record: { ...record, unrepaired: undefined, isCompared: true } });
  return newer === undefined ? describeUnrepaired(record.unrepaired) : undefined;
}
