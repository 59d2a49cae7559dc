// Reads the first of a region's transactions that the global database has not applied yet.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import { parseRowChanges, type RowChange } from '../rules/transaction.ts';
import { formatLsn, parseLsn } from '../../lib/postgres/wal/lsn.ts';

export type Transaction = {
  /** Where the transaction ends in the WAL of the region. */
  readonly end: string;
  /** The number of changed rows. */
  readonly size: number;
  /** The row changes of the transaction; for a long transaction, only the first changes. */
  readonly changes: readonly RowChange[];
};

/** Returns the LSN in the region's WAL up to which the global database has applied all changes. */
export async function readAppliedPosition(global: Session, subscription: string): Promise<string> {
  const sql = `select coalesce((select remote_lsn from pg_replication_origin_status o join pg_subscription s on o.external_id = 'pg_' || s.oid
 where subname = $1 and subdbid = (select oid from pg_database where datname = current_database())), '0/0')::text as position`;
  return String((await global.query(sql, [subscription]))[0]?.['position']);
}

/**
 * Creates a temporary copy of the slot. Reading a transaction advances only the copy. PostgreSQL drops the copy when
 * the session ends.
 */
const copySlotSql = "select from pg_copy_logical_replication_slot($1, 'cfha_feed_skip', true)";

const maxReadMessages = 100;
/**
 * Only this many bytes of each row are read: the ID is among the first columns, and a row may be several megabytes
 * long.
 */
const maxRowBytes = 1000;

// pgoutput message types: I, U, D and T change rows, and R describes a relation. C is the commit; its LSN is the end of
// the commit record.
const transactionSql = `with messages as materialized (
  select row_number() over () as n, chr(get_byte(data, 0)) as kind, lsn, data
  from pg_logical_slot_get_binary_changes('cfha_feed_skip', null, 1, 'proto_version', '1', 'publication_names', $1))
 select kind, encode(case kind when 'R' then data else substr(data, 1, ${maxRowBytes}) end, 'hex') as content, lsn::text as lsn,
  lsn > $2::pg_lsn as is_next, (select count(*) from messages where kind in ('I', 'U', 'D', 'T'))::int as size
 from messages where kind = 'C' or n <= ${maxReadMessages} order by n`;

type SlotReadOptions = { readonly slot: string; readonly publication: string; readonly applied: string };

/**
 * Returns the first transaction after the LSN `applied` that changes published rows; undefined if there is none. The
 * session's role must be a superuser, or have the REPLICATION attribute.
 */
export async function readNextTransaction(
  region: Session,
  { slot, publication, applied }: SlotReadOptions,
): Promise<Transaction | undefined> {
  await region.query(copySlotSql, [slot]);
  for (;;) {
    const rows = await region.query(transactionSql, [quoteIdentifier(publication), applied]);
    const end = rows.find(({ kind }) => kind === 'C');
    if (rows.length === 0) return undefined;
    if (end === undefined) throw new OperationalError('the region has sent a transaction without a commit message');
    const size = Number(end['size']);
    if (end['is_next'] !== true || size === 0) continue;
    const messages = rows.map(({ kind, content }) => ({ kind: String(kind), content: String(content) }));
    return { end: parseEndLsn(end['lsn']), size, changes: parseRowChanges(messages) };
  }
}

/**
 * Returns the value as an LSN, which is safe to embed in SQL for the global database. Throws `OperationalError` if the
 * value is no LSN.
 */
function parseEndLsn(value: unknown): string {
  const lsn = parseLsn(String(value));
  if (lsn === undefined) throw new OperationalError('the region has sent a transaction with an invalid end LSN');
  return formatLsn(lsn);
}
