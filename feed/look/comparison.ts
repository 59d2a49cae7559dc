// Reads the rows of a region and of the global database for a comparison, block by block.
import * as z from 'zod';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Row, Session } from '../../lib/postgres/client/session.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import {
  compareRows,
  confirmDifferences,
  formatBlocksSql,
  formatIdBlocksSql,
  formatOwnRows,
  formatRowsSql,
  listDifferentBlocks,
  type Blocks,
  type Difference,
  type Rows,
} from '../rules/comparison.ts';
import type { Table } from '../rules/facts.ts';
import { formatIdCondition, isIdOfRegion } from '../rules/region-ids.ts';
import { optional, readFactsRow } from './table-facts.ts';

/** The same text for the same value on all servers, and one process for each query. A policy that would hide rows causes an error. */
export const comparisonSettingsSql =
  "set timezone = 'UTC'; set max_parallel_workers_per_gather = 0; set jit = off; set row_security = off";

/** The first key of the advisory locks of repairs: "cfha" in ASCII. */
const repairLockKey = 0x63_66_68_61;

/** Takes the lock for repairs of a region until the session ends. Throws `OperationalError` if another session has it. */
export async function lockRepair(global: Session, region: number): Promise<void> {
  // If this host loses its power, the server ends the session and frees the lock within a minute.
  await global.query('set tcp_keepalives_idle = 20; set tcp_keepalives_interval = 5; set tcp_keepalives_count = 6');
  const [row] = await global.query('select pg_try_advisory_lock($1, $2) as locked', [repairLockKey, region]);
  if (row?.['locked'] !== true)
    throw new OperationalError(`another cfha feed repair works on region ${region}. Wait until it has ended`);
}

/** Which rows and columns of a table a publication has; undefined: all. */
export type PublishedPart = { readonly filter: string | undefined; readonly columns: readonly string[] | undefined };

const partsSchema = z.record(
  z.string(),
  z.object({
    filter: optional(z.string()),
    columns: optional(z.array(z.string())),
  }),
);

/** Reads the row filters and column lists of a publication, which PostgreSQL has from 15 on. */
export async function readPublishedParts(
  region: Session,
  publication: string,
): Promise<Readonly<Record<string, PublishedPart>>> {
  const sql = `select coalesce(json_object_agg(tablename, json_build_object('filter', to_jsonb(t)->>'rowfilter', 'columns', to_jsonb(t)->'attnames')), '{}')::text as facts
 from pg_publication_tables t where pubname = $1 and schemaname = 'public'`;
  return readFactsRow(await region.query(sql, [publication]), partsSchema);
}

export type ComparedFeed = {
  readonly region: Session;
  readonly global: Session;
  readonly number: number;
  readonly slot: string;
};

const maxRounds = 10;
const confirmationLimitMs = 600_000;
const pollIntervalMs = 100;

/** Waits until the global database has confirmed everything that the region has written so far. */
export async function waitForConfirmation(
  { region, slot, number }: Omit<ComparedFeed, 'global'>,
  limitMs = confirmationLimitMs,
): Promise<void> {
  const [mark] = await region.query("select pg_logical_emit_message(true, 'cfha feed', 'comparison')::text as lsn");
  const deadline = monotonicMs() + limitMs;
  const sql = 'select confirmed_flush_lsn >= $2::pg_lsn as done from pg_get_replication_slots() where slot_name = $1';
  while (monotonicMs() < deadline) {
    const [row] = await region.query(sql, [slot, mark?.['lsn']]);
    if (row === undefined) throw new OperationalError(`region ${number} has no slot ${slot}: see cfha feed status`);
    if (row['done'] === true) return;
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
  }
  throw new OperationalError(
    `the global database has not confirmed a change of region ${number} within ${limitMs / 1000} s: see cfha feed status`,
  );
}

export type TableComparison = {
  readonly differences: readonly Difference[];
  /** Blocks whose differing rows changed in every reading, so that nothing is proven about them. */
  readonly busyBlocks: number;
  /** The IDs of rows that have differed in every reading, without a proof. A repair copies them, too. */
  readonly open: readonly string[];
};

export async function compareTable(feed: ComparedFeed, table: Table, filter = 'true'): Promise<TableComparison> {
  const conditions = { region: filter, global: formatIdCondition(feed.number) };
  // A block that differs only by changes on their way costs a second reading, and is no difference there.
  const [region, global] = await Promise.all([
    feed.region.query(formatBlocksSql(table, conditions.region)).then(readBlocks),
    feed.global.query(formatBlocksSql(table, conditions.global)).then(readBlocks),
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
 * Returns the IDs of rows that only the global database has, while its subscription is disabled or missing. The region is read last: a row
 * that it lacks by then is either lost or deleted.
 */
export async function findExtraRows(feed: ComparedFeed, table: Table, filter = 'true'): Promise<readonly string[]> {
  const inGlobal = formatIdCondition(feed.number);
  const global = readBlocks(await feed.global.query(formatIdBlocksSql(table, inGlobal)));
  const region = readBlocks(await feed.region.query(formatIdBlocksSql(table, filter)));
  const extra: string[] = [];
  for (const block of listDifferentBlocks(region, global)) {
    const there = readRows(await feed.global.query(formatRowsSql(table, inGlobal, block)));
    const here = readRows(await feed.region.query(formatRowsSql(table, filter, block)));
    extra.push(...[...there.keys()].filter((id) => !here.has(id)));
  }
  return extra;
}

/**
 * Replaces rows of the global database by those of the region. The lock stops the feed at this table for a moment: changes that it has not
 * applied yet come afterwards, to the new rows. Returns how many IDs were left out, because they belong to another region.
 */
export async function replaceRows(feed: ComparedFeed, table: Table, choice: RowChoice): Promise<number> {
  const { ids } = choice;
  const own = ids.filter((id) => isIdOfRegion(readWholeNumber(id), feed.number));
  for (let at = 0; at < own.length; at += maxBatchRows)
    await replaceInBatches(feed, table, { ...choice, ids: own.slice(at, at + maxBatchRows) });
  return ids.length - own.length;
}

/** `unpublished`: the columns of the global table that the feed does not fill. A replaced row retains their values. */
type RowChoice = {
  readonly ids: readonly string[];
  readonly filter: string | undefined;
  readonly unpublished?: readonly string[];
};

const maxBatchRows = 1000;
const maxBatchBytes = 8_000_000;

/** Halves the rows until they fit into one answer. */
async function replaceInBatches(feed: ComparedFeed, table: Table, choice: RowChoice): Promise<void> {
  const { ids } = choice;
  const sql = `select sum(octet_length(row(t.*)::text)) > ${maxBatchBytes} as large from ${formatOwnRows(table)} t where id = any ($1::bigint[])`;
  const [row] = await feed.region.query(sql, [`{${ids.join()}}`]);
  if (row?.['large'] !== true || ids.length === 1) return replaceBatch(feed, table, choice);
  for (const half of [ids.slice(0, ids.length / 2), ids.slice(ids.length / 2)])
    await replaceInBatches(feed, table, { ...choice, ids: half });
}

async function replaceBatch(
  feed: ComparedFeed,
  table: Table,
  { ids, filter = 'true', unpublished = [] }: RowChoice,
): Promise<void> {
  const own = formatOwnRows(table);
  const columns = Object.keys(table.columns).map(quoteIdentifier).join(', ');
  await feed.global.query('begin');
  try {
    // The feeds of all regions wait for the lock, so neither a silent region nor a lost host may hold it long.
    await feed.global.query(
      "set local session_replication_role = replica; set local lock_timeout = '30s'; set local idle_in_transaction_session_timeout = '30s'",
    );
    await feed.global.query(`lock table ${own} in share row exclusive mode`);
    const list = `{${ids.join()}}`;
    const sql = `select coalesce(json_agg(r), '[]')::text as rows from (select ${columns} from ${own} where id = any ($1::bigint[]) and (${filter})) r`;
    const [row] = await feed.region.query(sql, [list]);
    await swapRows(feed.global, table, { rows: row?.['rows'], list, unpublished });
    await feed.global.query('commit');
  } catch (error) {
    await feed.global.query('rollback');
    throw error;
  }
}

/** `rows`: the rows of the region, as JSON. `list`: the IDs, as an array of PostgreSQL. */
type RowSwap = { readonly rows: unknown; readonly list: string; readonly unpublished: readonly string[] };

/** Deletes all rows before it inserts any, because two rows may have exchanged a unique value. */
async function swapRows(global: Session, table: Table, { rows, list, unpublished }: RowSwap): Promise<void> {
  const name = `public.${quoteIdentifier(table.name)}`;
  const columns = Object.keys(table.columns).map(quoteIdentifier).join(', ');
  const others = unpublished.map(quoteIdentifier).join(', ');
  const chosen = `${formatOwnRows(table)} where id = any ($1::bigint[])`;
  const source = `(select ${columns} from json_populate_recordset(null::${name}, $1::json) where id = any ($2::bigint[])) source`;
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

type Block = { readonly block: bigint; readonly conditions: { readonly region: string; readonly global: string } };

/**
 * Reads a block until each row that differed has been equal once, or has differed twice in the same way. Of a row that changes in every
 * reading, as a heartbeat does, only its presence in the global database can be proved.
 */
async function compareBlock(feed: ComparedFeed, table: Table, { block, conditions }: Block) {
  const read = async (side: 'region' | 'global'): Promise<Rows> =>
    readRows(await feed[side].query(formatRowsSql(table, conditions[side], block)));
  const confirmed = new Map<string, Difference>();
  let open: readonly string[] | undefined;
  let earlier: readonly Difference[] = [];
  for (let round = 1; ; round++) {
    const before = await read('region');
    await waitForConfirmation(feed);
    const global = await read('global');
    const { differences, changing } = compareRows(table.name, { before, global, after: await read('region') }, open);
    for (const one of confirmDifferences(earlier, differences)) confirmed.set(one.id, one);
    earlier = [...earlier, ...differences];
    const unconfirmed = differences.map(({ id }) => id).filter((id) => !confirmed.has(id));
    open = [...changing, ...unconfirmed];
    if (open.length > 0 && round < maxRounds) continue;
    return {
      open,
      differences: [...confirmed.values()],
      isSettled: unconfirmed.length === 0 && changing.every((id) => global.has(id)),
    };
  }
}

function readBlocks(rows: readonly Row[]): Blocks {
  return new Map(rows.map((row) => [readWholeNumber(row['block']), String(row['checksum'])]));
}

function readWholeNumber(value: unknown): bigint {
  if (typeof value === 'string' && /^-?\d{1,19}$/.test(value)) return BigInt(value);
  throw new OperationalError('the server’s answer is invalid: a row or a block has no number');
}

function readRows(rows: readonly Row[]): Rows {
  return new Map(
    rows.map((row) => [String(row['id']), { checksum: String(row['checksum']), version: String(row['version']) }]),
  );
}
