// Tests the indexes of a copy whose collations may sort differently on this node, and rebuilds those that fail.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Difference } from '../comparison/difference.ts';
import { listDatabases, runSql, splitLines, type Client } from '../copy/clients.ts';
import { runProgram } from '../copy/programs.ts';
import { formatNames } from '../findings/move-notes.ts';
import type { Settled } from './order.ts';

/** The collations that a library sorts, except those named in the variable `settled`. */
const suspectsSql = `SELECT c.oid FROM pg_collation c, pg_database d WHERE datname = current_database()
  AND collname NOT IN (SELECT json_array_elements_text(:'settled'))
  AND CASE c.oid WHEN 100 THEN coalesce(to_jsonb(d)->>'datlocprovider', 'c') = 'i' OR datcollate NOT IN ('C', 'POSIX') OR datctype NOT IN ('C', 'POSIX')
    ELSE collprovider = 'i' OR (collprovider = 'c' AND collcollate NOT IN ('C', 'POSIX')) END`;

const indexesSql = `pg_index JOIN pg_class x ON x.oid = indexrelid JOIN pg_am a ON a.oid = relam
  WHERE relkind = 'i' AND indisvalid AND relpersistence <> 't'`;

// amcheck's function is declared for this session alone, so the database gets no extension. The setting keeps event
// triggers out. A function of an index may need the usual search_path.
const prologueSql = `SET session_replication_role = replica;
SET maintenance_work_mem = '256MB';
SET client_min_messages = error;
DO $do$ BEGIN
  CREATE FUNCTION pg_temp.check_btree(regclass, boolean) RETURNS void LANGUAGE C STRICT AS '$libdir/amcheck', 'bt_index_check';
EXCEPTION WHEN undefined_file THEN NULL; END $do$;
CREATE FUNCTION pg_temp.is_intact(index regclass, with_table boolean) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, public AS $do$ BEGIN
  PERFORM pg_temp.check_btree(index, with_table);
  RETURN true;
EXCEPTION WHEN index_corrupted OR data_corrupted THEN RETURN false; END $do$;
CREATE FUNCTION pg_temp.has_amcheck() RETURNS boolean LANGUAGE sql AS $do$ SELECT to_regproc('pg_temp.check_btree') IS NOT NULL $do$;
`;

// Only a B-tree can be tested. The values of an expression or a predicate may have changed too, which only its table
// shows.
const listBrokenSql = `SELECT format('SELECT %L WHERE %s', indexrelid::regclass, CASE WHEN amname = 'btree' AND pg_temp.has_amcheck()
    THEN format('NOT pg_temp.is_intact(%s::regclass, %L)', indexrelid, indexprs IS NOT NULL OR indpred IS NOT NULL) ELSE 'true' END)
FROM ${indexesSql} AND indexrelid >= 16384 AND ARRAY(${suspectsSql}) && (indcollation::oid[]
  || ARRAY(SELECT (regexp_matches(concat(indexprs, indpred), 'inputcollid ([0-9]+)', 'g'))[1]::oid)) ORDER BY indexrelid \\gexec`;

const reindexSql = `SET session_replication_role = replica; SET maintenance_work_mem = '256MB';
SELECT 'SET search_path = pg_catalog, public', format('REINDEX INDEX %s', :'name'::regclass) \\gexec`;

// The collations of ICU that initdb has imported are many, and slow to open.
const refreshSql = `SET session_replication_role = replica; SET client_min_messages = error;
SELECT format('ALTER COLLATION %s.%I REFRESH VERSION', collnamespace::regnamespace, collname) FROM pg_collation c
WHERE CASE WHEN collversion IS NOT NULL AND collencoding IN (-1, pg_char_to_encoding(getdatabaseencoding()))
    AND (oid >= 16384 OR oid IN (SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass)
      OR (collprovider = 'c' AND collcollate IN (SELECT json_array_elements_text(:'locales'))))
  THEN collversion <> pg_collation_actual_version(oid) END \\gexec
SELECT format('ALTER DATABASE %I REFRESH COLLATION VERSION', datname) FROM pg_database d
WHERE datname = current_database() AND to_jsonb(d)->>'datcollversion' IS NOT NULL \\gexec`;

const misplacedSql = `SELECT format('SELECT %L FROM ONLY %s WHERE NOT (%s) LIMIT 1', relid, relid, pg_get_partition_constraintdef(relid))
FROM pg_partitioned_table, pg_partition_tree(partrelid)
WHERE isleaf AND partstrat = 'r' AND partcollation::oid[] && ARRAY(${suspectsSql}) AND pg_get_partition_constraintdef(relid) IS NOT NULL \\gexec`;

function describeSettled({ collations }: Settled, database: string): Readonly<Record<string, string>> {
  return {
    settled: JSON.stringify(collations.filter(([name]) => name === database).map(([, collation]) => collation)),
  };
}

/** No rebuild moves a row into another partition. `copy` may be a standby. */
export async function requirePartitionsInOrder(copy: Client, settled: Settled): Promise<void> {
  for (const database of await listDatabases(copy)) {
    const partitions = splitLines(await runSql(copy, database, misplacedSql, describeSettled(settled, database)));
    if (partitions.length > 0)
      throw new OperationalError(
        `this node sorts text differently, so rows of ${formatNames(partitions)} in ${database} belong into another partition. Move the database with postgres.source.dump`,
      );
  }
}

/** Returns the rebuilt indexes. `beforeFirst` runs before anything is rebuilt. */
export async function repairIndexes(
  copy: Client,
  settled: Settled,
  beforeFirst: () => Promise<unknown>,
): Promise<readonly string[]> {
  if (settled.isComplete) return [];
  const locales = JSON.stringify(splitLines(await runProgram(['locale', '-a'])));
  const rebuilt: string[] = [];
  for (const database of await listDatabases(copy)) {
    for (const name of splitLines(
      await runSql(copy, database, prologueSql + listBrokenSql, describeSettled(settled, database)),
    )) {
      if (rebuilt.length === 0) await beforeFirst();
      await runSql(copy, database, reindexSql, { name });
      rebuilt.push(`${name} in ${database}`);
    }
    await runSql(copy, database, refreshSql, { locales });
  }
  return rebuilt;
}

const listDamagedSql = `SELECT 'no amcheck' WHERE NOT pg_temp.has_amcheck();
SELECT format('SELECT %L WHERE NOT pg_temp.is_intact(%s::regclass, true)', 'index ' || indexrelid::regclass, indexrelid)
FROM ${indexesSql} AND amname = 'btree' AND pg_temp.has_amcheck() ORDER BY indexrelid \\gexec`;

/** Tests every B-tree against its table. */
export async function listDamage(copy: Client): Promise<readonly Difference[]> {
  const differences: Difference[] = [];
  for (const database of await listDatabases(copy)) {
    const lines = splitLines(await runSql(copy, database, prologueSql + listDamagedSql));
    if (lines.includes('no amcheck'))
      return [
        {
          says: 'the indexes cannot be tested, because the nodes lack amcheck',
          remedy: 'Install PostgreSQL’s contrib package on all nodes',
        },
      ];
    if (lines.length > 0)
      differences.push({
        says: `amcheck finds damage in the database ${database}: ${lines.join(', ')}`,
        remedy: 'The old server has it too. Run REINDEX INDEX CONCURRENTLY there',
      });
  }
  return differences;
}
