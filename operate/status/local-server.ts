// Queries the replication state of this node's server, whether it is the primary or a standby.
import { X509Certificate } from 'node:crypto';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Row } from '../../lib/postgres/client/session.ts';
import { selectOneSenderPerName } from '../../lib/postgres/server/senders.ts';

/** The lag of one standby, as the primary reports it. */
export type StandbyLag = {
  readonly node: string;
  readonly state: string;
  readonly bytes: number;
  /** The lag in seconds; undefined if the lag was measured only by comparing LSNs. */
  readonly seconds: number | undefined;
};

/** The server's replication slots. `limit`: the active value of max_slot_wal_keep_size; undefined before PostgreSQL 13, which lacks it. */
type SlotFacts = {
  readonly count: number;
  readonly limit: string | undefined;
  /** The names of the inactive logical slots, except slots that are synchronised from a primary. */
  readonly strays: readonly string[];
};

export type CommitWait = { readonly count: number; readonly seconds: number };

type ReplicationRole =
  | {
      readonly role: 'primary';
      readonly standbys: readonly StandbyLag[];
      /** Commits that wait for a synchronous standby, and the longest wait; undefined if the server did not report them. */
      readonly waiting?: CommitWait | undefined;
    }
  /** `silentSeconds`: seconds since the primary's last message; undefined if the standby is not connected to it. */
  | { readonly role: 'standby'; readonly behindBytes: number | undefined; readonly silentSeconds: number | undefined };

export type LocalReplication = ReplicationRole & {
  readonly slots: SlotFacts;
  /** When the server's TLS certificate expires; undefined without TLS, or if the database role is not allowed to read the file. */
  readonly certificateExpiry?: Date | undefined;
};

// The query works with PostgreSQL 12 and later. The CASE expression is needed because pg_current_wal_lsn() fails on a standby, and a
// cascading standby also has rows in pg_stat_replication.
export const localReplicationSql = `select pg_is_in_recovery() as standby,
 coalesce((select json_agg(json_build_array(application_name, state,
   pg_wal_lsn_diff(case when pg_is_in_recovery() then pg_last_wal_receive_lsn() else pg_current_wal_lsn() end, flush_lsn),
   extract(epoch from coalesce(flush_lag, '0')))) from pg_stat_replication), '[]')::text as senders,
 (select pg_wal_lsn_diff(latest_end_lsn, pg_last_wal_receive_lsn())::text from pg_stat_wal_receiver where status = 'streaming') as behind,
 (select extract(epoch from clock_timestamp() - last_msg_receipt_time)::text from pg_stat_wal_receiver where status = 'streaming') as silent,
 (select json_build_array(count(*), coalesce(extract(epoch from max(clock_timestamp() - state_change)), 0))::text
   from pg_stat_activity where wait_event = 'SyncRep') as waits,
 (select count(*)::int from pg_replication_slots) as slots,
 (select coalesce(json_agg(slot_name), '[]') from pg_replication_slots s
   where slot_type = 'logical' and not active and to_jsonb(s)->>'synced' is distinct from 'true')::text as strays, current_setting('max_slot_wal_keep_size', true) as slot_limit,
 (select substring(pg_read_file(setting, 0, 100000, true) from '-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----') from pg_settings
   where name = 'ssl_cert_file' and current_setting('ssl') = 'on'
     and has_function_privilege('pg_read_file(text, bigint, bigint, boolean)', 'execute')) as certificate`;

/** Parses a row of `localReplicationSql`. Throws `OperationalError` if the row has unexpected values. */
export function parseLocalReplication(row: Row | undefined): LocalReplication {
  const { slots, strays, slot_limit: limit, certificate } = row ?? {};
  return {
    ...parseReplicationRole(row),
    slots: {
      count: parseNumber(slots) ?? 0,
      limit: typeof limit === 'string' ? limit : undefined,
      strays: typeof strays === 'string' ? parseJsonArray(strays).map(String) : [],
    },
    certificateExpiry: typeof certificate === 'string' ? parseExpiryDate(certificate) : undefined,
  };
}

function parseExpiryDate(pem: string): Date | undefined {
  try {
    return new X509Certificate(pem).validToDate;
  } catch {
    return undefined;
  }
}

function parseReplicationRole(row: Row | undefined): ReplicationRole {
  const { standby, senders, behind, silent, waits } = row ?? {};
  if (standby === true)
    return { role: 'standby', behindBytes: parseNumber(behind), silentSeconds: parseNumber(silent) };
  if (standby !== false || typeof senders !== 'string')
    throw new OperationalError('the server returned an unexpected row');
  const lags = parseJsonArray(senders).map(parseStandbyLag);
  const standbys = selectOneSenderPerName(lags, ({ node: name, state }) => ({ name, state }));
  return { role: 'primary', standbys, waiting: parseCommitWait(waits) };
}

function parseCommitWait(text: unknown): CommitWait | undefined {
  const [count, seconds] = typeof text === 'string' ? parseJsonArray(text).map(parseNumber) : [];
  return count === undefined || seconds === undefined ? undefined : { count, seconds };
}

function parseJsonArray(text: string): readonly unknown[] {
  try {
    const value: unknown = JSON.parse(text);
    if (Array.isArray(value)) return value;
  } catch {
    // thrown below as `OperationalError`
  }
  throw new OperationalError('the server’s answer is not a JSON array');
}

function parseStandbyLag(entry: unknown): StandbyLag {
  const [node, state, bytes, seconds] = Array.isArray(entry) ? (entry as unknown[]) : [];
  if (typeof node !== 'string') throw new OperationalError('a standby has no name');
  return {
    node,
    state: typeof state === 'string' ? state : '?',
    bytes: Math.max(0, parseNumber(bytes) ?? NaN),
    seconds: parseNumber(seconds) ?? NaN,
  };
}

function parseNumber(value: unknown): number | undefined {
  const read = typeof value === 'string' || typeof value === 'number' ? Number(value) : NaN;
  return Number.isNaN(read) ? undefined : read;
}
