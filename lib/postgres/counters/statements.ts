// The SQL that finds the tables with lost counters, and counts their rows again. Pure.
// The counters are not in the WAL, and crash recovery discards them. Since version 15, a former primary keeps its
// outdated ones while it is a standby (StartupXLOG in xlog.c). So a table is due unless it was counted after the last
// promotion.

/** `promoted`: a promotion writes the history file of its timeline. The query fails on a standby. */
export const tenureSql = `select current_setting('server_version_num')::int / 10000 as major,
 (select pid from pg_stat_activity where backend_type = 'checkpointer') as checkpointer,
 coalesce(extract(epoch from (pg_stat_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history', true)).modification), 0)::float8 as promoted,
 (select sum(numbackends) from pg_stat_database) >= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int as "isFull"`;

/** A connection limit of -2 marks the remains of an interrupted DROP DATABASE. */
const openDatabases = "pg_database where datallowconn and datconnlimit <> -2 and current_setting('track_counts')::bool";

export const databasesSql = `select oid from ${openDatabases} order by oid desc`;

/** $1: the OID. A name need not be valid UTF-8. */
export const databaseSql = `select encode(convert_to(datname, 'SQL_ASCII'), 'hex') as name, exists (select from pg_locks
  where classid = 'pg_database'::regclass and objid = $1 and mode in ('ShareLock', 'AccessExclusiveLock')) as "isLocked"
 from ${openDatabases} and oid = $1`;

/**
 * A session reads at most 1000 pages a second from the disk. The owner of a database can change none of these settings.
 */
export const gentleSettings = {
  vacuum_cost_delay: '20ms',
  vacuum_cost_limit: '200',
  vacuum_cost_page_hit: '1',
  vacuum_cost_page_miss: '10',
  vacuum_cost_page_dirty: '20',
  maintenance_work_mem: '64MB',
  // A wait of deadlock_timeout would cancel an autovacuum.
  lock_timeout: '100ms',
  // A commit that waits for a standby keeps its locks.
  synchronous_commit: 'off',
  exit_on_error: 'off',
};

export type DueTable = { readonly oid: number; readonly name: string; readonly isAutomatic: boolean };

type Command = 'analyze' | 'vacuum';

export type Counting = {
  readonly command: Command;
  /** Lists the next due tables. $1: the time of the promotion. $2: the last OID that was tried. */
  readonly listSql: string;
  readonly formatSql: (table: DueTable, major: number) => string;
};

const selectEnabled = (relation: string): string =>
  `(select option_value::bool from pg_options_to_table(${relation}.reloptions) where option_name = 'autovacuum_enabled')`;

const formatIsDue = (command: Command): string =>
  `greatest(pg_stat_get_last_${command}_time(c.oid), pg_stat_get_last_auto${command}_time(c.oid), '-infinity') < to_timestamp($1)`;

/** Returns a row if a table exists and is due. $1: the time of the promotion. $2: its OID. */
export const formatIsDueSql = (command: Command): string =>
  `select from pg_class c where oid = $2 and ${formatIsDue(command)}`;

// Unlike pg_relation_size(), the size of the file needs no lock.
const selectDue = (command: Command, condition: string): string => `select oid, name, "isAutomatic" from (
 select c.oid, c.relkind, encode(convert_to(c.oid::regclass::text, 'SQL_ASCII'), 'escape') as name,
  current_setting('autovacuum')::bool and coalesce(${selectEnabled('c')}, ${selectEnabled('main')}, true) as "isAutomatic",
  (pg_stat_file(pg_relation_filepath(c.oid), true)).size as bytes
 from pg_class c left join pg_class main on main.reltoastrelid = c.oid where c.oid > $2 and c.relpersistence <> 't'
  and ${formatIsDue(command)}) tables where ${condition} order by oid limit 5000`;

/** Smaller catalogs and TOAST tables cannot waste much. */
const minSystemBytes = 2 * 1024 ** 2;

/**
 * ANALYZE reads 300 pages for each unit of the highest statistics target. More than a million pages would take most of
 * its time limit.
 */
const hasSmallSample = `(bytes / current_setting('block_size')::int <= 1e6 or 300 * greatest(current_setting('default_statistics_target')::int,
 (select max(attstattarget) from pg_attribute where attrelid = tables.oid),
 (select max(attstattarget) from pg_attribute join pg_index on indexrelid = attrelid where indrelid = tables.oid),
 (select max(stxstattarget) from pg_statistic_ext where stxrelid = tables.oid)) <= 1e6)`;

/**
 * ANALYZE reads a sample, whatever the table's size, and runs the functions of indexes as the table's owner. A nearly
 * empty table is left out, because the planner would then expect it to stay so. A table without autovacuum keeps the
 * statistics of its columns: a rollback undoes those, but not the counters (pgstat_report_analyze). Since version 18,
 * only the word ONLY spares the tables that inherit.
 */
const sampling: Counting = {
  command: 'analyze',
  listSql: selectDue(
    'analyze',
    `relkind in ('r', 'm') and oid <> 'pg_statistic'::regclass and bytes > case when oid < 16384 then ${minSystemBytes} else 8192 end
  and ${hasSmallSample}`,
  ),
  formatSql: ({ oid, isAutomatic }, major) => `begin;
 do $$ begin if exists (select from pg_class where oid = ${oid}) then execute format('analyze ${major >= 18 ? 'only ' : ''}%s', ${oid}::regclass); end if; end $$;
 ${isAutomatic ? 'commit' : 'rollback'}`,
};

/**
 * ANALYZE ignores these tables, whose names are PostgreSQL's own. VACUUM skips their unchanged pages. A truncation
 * would lock clients out.
 */
const vacuuming: Counting = {
  command: 'vacuum',
  listSql: selectDue(
    'vacuum',
    `(relkind = 't' or oid = 'pg_statistic'::regclass) and "isAutomatic" and bytes > ${minSystemBytes} and name ~ '^pg_[a-z0-9_.]+$'`,
  ),
  formatSql: ({ name }) => `vacuum (truncate false) ${name}`,
};

/** The short work comes first. */
export const countings: readonly Counting[] = [sampling, vacuuming];
