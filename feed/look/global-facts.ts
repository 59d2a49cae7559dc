// Reads the facts that a feed needs from the global database.
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import { readText } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { quoteIdentifier, quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import { disableStatementLoggingSql } from '../../lib/postgres/sql/secret-statements.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { migrationsTable } from '../rules/desired/manageiq.ts';
import { formatTableWithoutChildren } from '../rules/publication.ts';
import type { GlobalFacts, Table } from '../rules/facts.ts';
import { manageIqOwnerSchema, manageIqOwnerSql } from './desired/catalog.ts';
import { optional, parseFactsRow, tableFactsSchema, tablesSql, tableNameSql } from './table-facts.ts';
import { feedRecordSchema, feedRecordSql, timelineSql } from './continuity-facts.ts';

/**
 * Selects the subscriptions of this database, without their connection strings. `subfailover` exists from PostgreSQL 17
 * on, so the query reads that column through `to_jsonb`.
 */
const subscriptionsSql = `(select coalesce(json_agg(json_build_object('name', subname, 'isEnabled', subenabled, 'slot', subslotname,
  'publications', to_json(subpublications), 'failover', to_jsonb(s)->'subfailover', 'synchronousCommit', subsynccommit,
  'record', ${feedRecordSql},
  'tables', (select coalesce(json_object_agg(${tableNameSql}, r.srsubstate), '{}') from pg_subscription_rel r
   join pg_class c on c.oid = r.srrelid where r.srsubid = s.oid)) order by subname), '[]')
 from pg_subscription s where subdbid = (select oid from pg_database where datname = current_database()))`;

/**
 * Selects `GlobalFacts.standbys`. The result is `asynchronous` if even one standby of the global database is
 * asynchronous, for example a standby at a remote site. A failover to that standby can lose rows.
 */
const standbyModeSql = `case when exists (select from pg_stat_replication where state = 'streaming' and sync_state = 'async'
  and application_name <> all ('{pg_receivewal, pg_basebackup, barman_receive_wal}')
  and pid not in (select active_pid from pg_get_replication_slots() where slot_type = 'logical' and active)) then 'asynchronous'
 when current_setting('synchronous_standby_names') <> '' then 'synchronous'
 when exists (select from pg_get_replication_slots() where slot_type = 'physical') or exists (select from pg_stat_get_wal_senders() w
  where state = 'streaming' and pid not in (select active_pid from pg_get_replication_slots() where active_pid is not null)) then 'asynchronous'
 else 'none' end`;

/**
 * The condition that the column `a` has other values in each region: it is an ID, refers to one, or is random. ManageIQ
 * declares no foreign keys and stores its GUIDs as text, so there the column's name decides.
 */
const isRegionalSql = `a.attname = 'id' and a.atttypid in ('int4'::regtype, 'int8'::regtype) or a.atttypid = 'uuid'::regtype
 or a.atttypid = 'int8'::regtype and exists (select from pg_constraint f join pg_attribute target on target.attrelid = f.confrelid
  where f.conrelid = c.oid and f.conkey = array[a.attnum] and f.confkey = array[target.attnum] and target.attname = 'id')
 or to_regclass('public.${migrationsTable}') is not null
  and (a.attname in ('guid', 'url_secret') or a.attname ~ '_id$' and a.atttypid = 'int8'::regtype)`;

/**
 * Selects the unique indexes in which the rows of two regions may collide. A JSON object with the names of the indexes,
 * by table.
 */
const collidingIndexesSql = `(select coalesce(json_object_agg(name, indexes), '{}') from (
 select c.relname as name, json_agg(x.relname) as indexes from pg_index i join pg_class c on c.oid = i.indrelid join pg_class x on x.oid = i.indexrelid
 where c.relnamespace = 'public'::regnamespace and i.indisunique and not exists (select from pg_attribute a
  where a.attrelid = c.oid and a.attnum = any (i.indkey[0:i.indnkeyatts - 1]) and (${isRegionalSql})) group by c.relname) u)`;

const globalFactsSql = `select json_build_object(
 'version', current_setting('server_version_num')::int, 'inRecovery', pg_is_in_recovery(), 'timeline', ${timelineSql},
 'isSuperuser', (select rolsuper from pg_roles where rolname = current_user), 'manageIq', ${manageIqOwnerSql},
 'maxWorkers', least(current_setting('max_logical_replication_workers')::int, current_setting('max_worker_processes')::int - 1),
 'maxOrigins', coalesce(current_setting('max_active_replication_origins', true), current_setting('max_replication_slots'))::int,
 'standbys', ${standbyModeSql}, 'tables', ${tablesSql}, 'subscriptions', ${subscriptionsSql}, 'uniqueWithoutId', ${collidingIndexesSql})::text as facts`;

const subscriptionFactsSchema = z.object({
  name: z.string(),
  isEnabled: z.boolean(),
  slot: optional(z.string()),
  publications: z.array(z.string()),
  failover: optional(z.boolean()),
  synchronousCommit: z.string(),
  record: feedRecordSchema,
  tables: recordOf(z.enum(['i', 'd', 'f', 's', 'r'])),
});

const globalFactsSchema = z.object({
  version: z.number(),
  timeline: z.int(),
  inRecovery: z.boolean(),
  isSuperuser: z.boolean(),
  manageIq: manageIqOwnerSchema,
  maxWorkers: z.number(),
  maxOrigins: z.number(),
  standbys: z.enum(['none', 'asynchronous', 'synchronous']),
  tables: z.array(tableFactsSchema),
  subscriptions: z.array(subscriptionFactsSchema),
  uniqueWithoutId: recordOf(z.array(z.string())),
});

export async function readGlobalFacts(session: Session): Promise<GlobalFacts> {
  return parseFactsRow(await session.query(globalFactsSql), globalFactsSchema);
}

/** Returns the tables that have at least one row that meets their SQL `condition`. */
export async function findOccupiedTables(
  session: Session,
  tables: readonly Readonly<{ table: Table; condition: string | undefined }>[],
): Promise<readonly string[]> {
  if (tables.length === 0) return [];
  const rows = tables.map(
    ({ table, condition = 'true' }) =>
      `(select ${quoteLiteral(table.name)} as name from ${formatTableWithoutChildren(table)} where ${condition} limit 1)`,
  );
  return (await session.query(rows.join(' union all '))).map(({ name }) => String(name));
}

/**
 * Returns the connection string of a subscription; undefined if there is no such subscription. The string may contain a
 * password.
 */
export async function readSubscriptionConninfo(session: Session, name: string): Promise<string | undefined> {
  const [row] = await session.query(
    'select subconninfo from pg_subscription where subname = $1 and subdbid = (select oid from pg_database where datname = current_database())',
    [name],
  );
  // From PostgreSQL 19 on, a foreign server can replace the string. A repair would then create the subscription without
  // that server.
  if (row?.['subconninfo'] === null)
    throw new OperationalError(
      `the subscription ${name} connects through a foreign server, which cfha cannot manage. Use ALTER SUBSCRIPTION … CONNECTION`,
    );
  return row === undefined ? undefined : readText(row, 'subconninfo');
}

/**
 * Tests whether the global server can log in at a region: creates a subscription and rolls it back. Returns the error;
 * undefined if the login succeeds. The statement may contain a password, so logging is turned off first.
 */
export async function tryLogin(
  session: Session,
  { conninfo, publication }: { conninfo: string; publication: string },
): Promise<string | undefined> {
  try {
    await session.query(`begin; ${disableStatementLoggingSql}`);
    await session.query(`create subscription cfha_feed_trial connection ${quoteLiteral(conninfo)}
 publication ${quoteIdentifier(publication)} with (slot_name = none, create_slot = false, enabled = false, copy_data = false)`);
    return undefined;
  } catch (error) {
    return describeSessionFailure(error).message;
  } finally {
    await session.query('rollback');
  }
}
