// Finds what the databases of a moved server have, and the region would lose or could not use.
import * as z from 'zod';
import type { Result } from '../../../lib/host/processes/exec.ts';
import { listDatabases, selectRows, trySql, type Client } from '../copy/clients.ts';
import type { Difference } from './difference.ts';

const nameSchema = z.object({ name: z.string() });

const selectNames = async (client: Client, database: string, sql: string): Promise<readonly string[]> =>
  (await selectRows(client, database, nameSchema, sql)).map(({ name }) => name);

// The sequence of a table follows that table.
const unloggedSql = `SELECT 'ALTER ' || CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || oid::regclass || ' SET LOGGED' AS name
FROM pg_class c WHERE CASE WHEN relpersistence = 'u' AND relkind IN ('r', 'S') THEN pg_relation_size(oid) > 0 END
  AND NOT (relkind = 'S' AND EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('a', 'i')))
ORDER BY oid`;

/** No standby has their rows, and Pacemaker starts each server as a standby. */
export async function listUnloggedRows(client: Client): Promise<readonly Difference[]> {
  const differences: Difference[] = [];
  for (const database of await listDatabases(client)) {
    const statements = await selectNames(client, database, unloggedSql);
    const names = statements.map((one) => one.replace(/^ALTER \w+ (.*) SET LOGGED$/s, '$1')).join(', ');
    if (statements.length > 0)
      differences.push({
        says: `a region keeps no rows of unlogged tables, and the database ${database} has some: ${names}`,
        remedy: `To keep the rows, run in that database of the old server: \`${statements.join('; ')}\``,
      });
  }
  return differences;
}

const librariesSql = `SELECT DISTINCT probin AS name FROM pg_proc WHERE oid >= 16384 AND probin IS NOT NULL ORDER BY 1`;

// The libraries that a role or a database loads at each login.
const sessionLibrariesSql = `SELECT DISTINCT btrim(item, '" ') AS name
FROM pg_db_role_setting, unnest(setconfig) setting, regexp_split_to_table(substr(setting, strpos(setting, '=') + 1), ',') item
WHERE setting ~* '^session_preload_libraries=' AND btrim(item, '" ') <> '' ORDER BY 1`;

const dictionariesSql = 'SELECT oid::regdictionary::text AS name FROM pg_ts_dict WHERE oid >= 16384 ORDER BY 1';

/** A library that must be preloaded refuses LOAD, so only a missing file counts. */
const isFileMissing = ({ stderr }: Result): boolean => /\b58P01\b/.test(stderr);

async function tryLibraries(client: Client, names: Iterable<string>): Promise<readonly Difference[]> {
  const missing: string[] = [];
  for (const name of new Set(names))
    if (isFileMissing(await trySql(client, 'postgres', "\\set VERBOSITY sqlstate\nLOAD :'name'", { name })))
      missing.push(name);
  return missing.map((name) => ({
    says: `a node cannot load the library ${name}, which a function, a role or a replication slot needs`,
    remedy: 'Install it on all nodes',
  }));
}

/** Loads the files that the databases name. `client`: a server on this node. `plugins`: those of logical slots. */
export async function tryNamedFiles(client: Client, plugins: readonly string[]): Promise<readonly Difference[]> {
  const libraries = [...plugins, ...(await selectNames(client, 'postgres', sessionLibrariesSql))];
  const differences: Difference[] = [];
  for (const database of await listDatabases(client)) {
    libraries.push(...(await selectNames(client, database, librariesSql)));
    for (const name of await selectNames(client, database, dictionariesSql))
      if ((await trySql(client, database, "SELECT ts_lexize(:'name', 'word')", { name })).code !== 0)
        differences.push({
          says: `a node cannot load the text search dictionary ${name} of the database ${database}`,
          remedy: 'Copy its files into the folder tsearch_data of PostgreSQL on all nodes',
        });
  }
  return [...differences, ...(await tryLibraries(client, libraries))];
}
