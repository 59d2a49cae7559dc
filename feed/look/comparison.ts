// Reads the rows of a region and of the global database for a comparison, in blocks of consecutive IDs. Also replaces rows that differ.
import * as z from 'zod';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Row, Session } from '../../lib/postgres/client/session.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import { recordOf } from '../../lib/record-schema.ts';
import {
  compareRows,
  confirmDifferences,
  formatBlockChecksumsSql,
  formatIdChecksumsSql,
  formatTableWithoutChildren,
  formatRowChecksumsSql,
  listDifferentBlocks,
  type BlockChecksums,
  type Difference,
  type RowChecksums,
} from '../rules/comparison.ts';
import type { Table } from '../rules/facts.ts';
import { formatIdCondition, isIdOfRegion } from '../rules/region-ids.ts';
import { formatColumnsForJson, formatColumnsFromJson } from '../rules/row-transfer.ts';
import { optional, parseFactsRow } from './table-facts.ts';

/**
 * Session settings for a comparison. With UTC, a timestamp has the same text, and so the same checksum, on all servers. No query uses
 * parallel workers. A row security policy causes an error instead of hiding rows.
 */
export const comparisonSettingsSql =
  "set timezone = 'UTC'; set max_parallel_workers_per_gather = 0; set jit = off; set row_security = off";

/** The first of the two keys of a repair's advisory lock: "cfha" in ASCII. The second key is the region's number. */
const repairLockKey = 0x63_66_68_61;

/**
 * Takes the advisory lock that allows only one repair of a region, and holds it until the session ends. Throws `OperationalError` if
 * another session holds the lock.
 */
export async function takeRepairLock(global: Session, region: number): Promise<void> {
  // If the host that runs cfha loses power, the global server ends the session and frees the lock within a minute.
  await global.query('set tcp_keepalives_idle = 20; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 6');
  const [row] = await global.query('select pg_try_advisory_lock($1, $2) as locked', [repairLockKey, region]);
  if (row?.['locked'] !== true)
    throw new OperationalError(`another cfha feed repair is running for region ${region}. Wait until it has finished`);
}

/** The row filter and the column list of a published table. Undefined means all rows, or all columns. */
export type PublishedPart = { readonly filter: string | undefined; readonly columns: readonly string[] | undefined };

const publishedPartsSchema = recordOf(
  z.object({
    filter: optional(z.string()),
    columns: optional(z.array(z.string())),
  }),
);

/** Reads the row filter and the column list of each published table. PostgreSQL has both features since version 15. */
export async function readPublishedParts(
  region: Session,
  publication: string,
): Promise<Readonly<Record<string, PublishedPart>>> {
  const sql = `select coalesce(json_object_agg(tablename, json_build_object('filter', to_jsonb(t)->>'rowfilter', 'columns', to_jsonb(t)->'attnames')), '{}')::text as facts
 from pg_publication_tables t where pubname = $1 and schemaname = 'public'`;
  return parseFactsRow(await region.query(sql, [publication]), publishedPartsSchema);
}

/** The sessions to a region and to the global database, with the region's number and the name of its slot. */
export type ComparedFeed = {
  readonly region: Session;
  readonly global: Session;
  readonly number: number;
  readonly slot: string;
  /** Called repeatedly during a wait for the feed. Ends the wait by throwing. */
  readonly whileWaiting?: (waitedMs: number) => Promise<void>;
};

const maxComparisonRounds = 10;
const confirmationTimeoutMs = 600_000;
const pollIntervalMs = 100;

/**
 * Waits until the global database has confirmed everything that the region has written so far. To test that, the function writes a message
 * into the region's WAL, and waits until the slot has passed it.
 */
export async function waitForFeedCatchUp(
  { region, slot, number, whileWaiting }: Omit<ComparedFeed, 'global'>,
  limitMs = confirmationTimeoutMs,
): Promise<void> {
  const [mark] = await region.query("select pg_logical_emit_message(true, 'cfha feed', 'comparison')::text as lsn");
  const startMs = monotonicMs();
  const sql = 'select confirmed_flush_lsn >= $2::pg_lsn as done from pg_get_replication_slots() where slot_name = $1';
  while (monotonicMs() - startMs < limitMs) {
    const [row] = await region.query(sql, [slot, mark?.['lsn']]);
    if (row === undefined) throw new OperationalError(`region ${number} has no slot ${slot}: see cfha feed status`);
    if (row['done'] === true) return;
    await whileWaiting?.(monotonicMs() - startMs);
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
  }
  throw new OperationalError(
    `the global database has not confirmed a change of region ${number} within ${limitMs / 1000} s: see cfha feed status`,
  );
}

export type TableComparison = {
  readonly differences: readonly Difference[];
  /**
   * The number of ID ranges in which differing rows changed in the region each time they were read. The comparison has no result for those
   * rows.
   */
  readonly busyBlocks: number;
  /**
   * The IDs of rows without a result. These rows were read repeatedly, but were never equal and never differed twice in the same way. A
   * repair copies these rows too.
   */
  readonly open: readonly string[];
};

/** Compares the rows of one table in a region and in the global database. `filter`: the SQL row filter of the publication. */
export async function compareTable(feed: ComparedFeed, table: Table, filter = 'true'): Promise<TableComparison> {
  const conditions = { region: filter, global: formatIdCondition(feed.number) };
  // A block may differ only because changes are still being replicated. `compareBlock` reads such a block again, and finds no difference.
  const [region, global] = await Promise.all([
    feed.region.query(formatBlockChecksumsSql(table, conditions.region)).then(parseBlockChecksums),
    feed.global.query(formatBlockChecksumsSql(table, conditions.global)).then(parseBlockChecksums),
  ]);
  const differences: Difference[] = [];
  const open: string[] = [];
  let busyBlocks = 0;
  for (const block of listDifferentBlocks(region, global)) {
    const found = await compareBlock(feed, table, { block, conditions });
    differences.push(...found.differences);
    open.push(...found.open);
    if (!found.isSettled) busyBlocks += 1;
  }
  return { differences, busyBlocks, open };
}

/**
 * Returns the IDs of rows that only the global database has. The subscription must be disabled or missing. The region is read after the
 * global database, so a newly inserted row cannot look extra. A returned row was either deleted in the region or lost there.
 */
export async function findExtraRows(feed: ComparedFeed, table: Table, filter = 'true'): Promise<readonly string[]> {
  const inGlobal = formatIdCondition(feed.number);
  const global = parseBlockChecksums(await feed.global.query(formatIdChecksumsSql(table, inGlobal)));
  const region = parseBlockChecksums(await feed.region.query(formatIdChecksumsSql(table, filter)));
  const extra: string[] = [];
  for (const block of listDifferentBlocks(region, global)) {
    const there = parseRowChecksums(await feed.global.query(formatRowChecksumsSql(table, inGlobal, block)));
    const here = parseRowChecksums(await feed.region.query(formatRowChecksumsSql(table, filter, block)));
    extra.push(...[...there.keys()].filter((id) => !here.has(id)));
  }
  return extra;
}

/**
 * Replaces rows of the global database with the region's rows. A table lock briefly blocks the feed, which then applies its pending changes
 * to the new rows. Returns how many IDs were skipped because they belong to another region.
 */
export async function replaceRows(feed: ComparedFeed, table: Table, choice: RowSelection): Promise<number> {
  const { ids } = choice;
  const own = ids.filter((id) => isIdOfRegion(parseBigInt(id), feed.number));
  for (let at = 0; at < own.length; at += maxBatchRows)
    await replaceInBatches(feed, table, { ...choice, ids: own.slice(at, at + maxBatchRows) });
  return ids.length - own.length;
}

/** `unpublished`: the columns of the global table that the feed does not fill. A replaced row keeps its values in these columns. */
type RowSelection = {
  readonly ids: readonly string[];
  readonly filter: string | undefined;
  readonly unpublished?: readonly string[];
};

const maxBatchRows = 1000;
const maxBatchBytes = 8_000_000;

/** Splits the list of IDs in half until the rows of each part fit into `maxBatchBytes`, and replaces each part. */
async function replaceInBatches(feed: ComparedFeed, table: Table, choice: RowSelection): Promise<void> {
  const { ids } = choice;
  const sql = `select sum(octet_length(row(t.*)::text)) > ${maxBatchBytes} as large from ${formatTableWithoutChildren(table)} t where id = any ($1::bigint[])`;
  const [row] = await feed.region.query(sql, [`{${ids.join()}}`]);
  if (row?.['large'] !== true || ids.length === 1) return replaceBatch(feed, table, choice);
  for (const half of [ids.slice(0, ids.length / 2), ids.slice(ids.length / 2)])
    await replaceInBatches(feed, table, { ...choice, ids: half });
}

async function replaceBatch(
  feed: ComparedFeed,
  table: Table,
  { ids, filter = 'true', unpublished = [] }: RowSelection,
): Promise<void> {
  const own = formatTableWithoutChildren(table);
  const columns = formatColumnsForJson(table);
  await feed.global.query('begin');
  try {
    // The table lock below blocks the apply workers of all regions. The timeouts free the lock if the region stops answering or this host
    // fails.
    await feed.global.query(
      "set local session_replication_role = replica; set local lock_timeout = '30s'; set local idle_in_transaction_session_timeout = '30s'",
    );
    await feed.global.query(`lock table ${own} in share row exclusive mode`);
    const list = `{${ids.join()}}`;
    const sql = `select coalesce(json_agg(r.*), '[]')::text as rows from (select ${columns} from ${own} where id = any ($1::bigint[]) and (${filter})) r`;
    const [row] = await feed.region.query(sql, [list]);
    await deleteAndInsertRows(feed.global, table, { rows: row?.['rows'], list, unpublished });
    await feed.global.query('commit');
  } catch (error) {
    await feed.global.query('rollback');
    throw error;
  }
}

/** `rows`: the rows of the region, as JSON. `list`: the IDs, as a PostgreSQL array literal. */
type RowReplacement = { readonly rows: unknown; readonly list: string; readonly unpublished: readonly string[] };

/** Deletes all rows before it inserts any, because two rows may have swapped their values in a unique column. */
async function deleteAndInsertRows(
  global: Session,
  table: Table,
  { rows, list, unpublished }: RowReplacement,
): Promise<void> {
  const name = `public.${quoteIdentifier(table.name)}`;
  const columns = Object.keys(table.columns).map(quoteIdentifier).join(', ');
  const others = unpublished.map(quoteIdentifier).join(', ');
  const chosen = `${formatTableWithoutChildren(table)} where id = any ($1::bigint[])`;
  const source = `(select ${formatColumnsFromJson(table)} from json_populate_recordset(null::${name}, $1::json) where id = any ($2::bigint[])) source`;
  const insert = (names: string, rest: string) =>
    global.query(`insert into ${name} (${names}) overriding system value select ${names} from ${source} ${rest}`, [
      rows,
      list,
    ]);
  const preserves = unpublished.length > 0;
  if (preserves)
    await global.query(`create temporary table former on commit drop as select id, ${others} from ${chosen}`, [list]);
  await global.query(`delete from ${chosen}`, [list]);
  if (preserves) await insert(`${columns}, ${others}`, 'join pg_temp.former using (id)');
  await insert(columns, preserves ? 'where id not in (select id from pg_temp.former)' : '');
}

type ComparedBlock = {
  readonly block: bigint;
  readonly conditions: { readonly region: string; readonly global: string };
};

/**
 * Compares one block (a range of IDs) in both databases. The block is read until each differing row has been equal once or has differed
 * twice in the same way. Some rows, such as those with a heartbeat timestamp, change during every reading. For those rows the comparison
 * proves only that the global database has them.
 */
async function compareBlock(feed: ComparedFeed, table: Table, { block, conditions }: ComparedBlock) {
  const read = async (side: 'region' | 'global'): Promise<RowChecksums> =>
    parseRowChecksums(await feed[side].query(formatRowChecksumsSql(table, conditions[side], block)));
  const confirmed = new Map<string, Difference>();
  let open: readonly string[] | undefined;
  let earlier: readonly Difference[] = [];
  for (let round = 1; ; round++) {
    const before = await read('region');
    await waitForFeedCatchUp(feed);
    const global = await read('global');
    const { differences, changing } = compareRows(table.name, { before, global, after: await read('region') }, open);
    for (const one of confirmDifferences(earlier, differences)) confirmed.set(one.id, one);
    earlier = [...earlier, ...differences];
    const unconfirmed = differences.map(({ id }) => id).filter((id) => !confirmed.has(id));
    open = [...changing, ...unconfirmed];
    if (open.length > 0 && round < maxComparisonRounds) continue;
    return {
      open,
      differences: [...confirmed.values()],
      isSettled: unconfirmed.length === 0 && changing.every((id) => global.has(id)),
    };
  }
}

function parseBlockChecksums(rows: readonly Row[]): BlockChecksums {
  return new Map(rows.map((row) => [parseBigInt(row['block']), String(row['checksum'])]));
}

function parseBigInt(value: unknown): bigint {
  if (typeof value === 'string' && /^-?\d{1,19}$/.test(value)) return BigInt(value);
  throw new OperationalError('the server’s answer is invalid: a row ID or a block number is not an integer');
}

function parseRowChecksums(rows: readonly Row[]): RowChecksums {
  return new Map(
    rows.map((row) => [String(row['id']), { checksum: String(row['checksum']), version: String(row['version']) }]),
  );
}
