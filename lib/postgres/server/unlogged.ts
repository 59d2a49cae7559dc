// Finds the unlogged tables that a change of the primary empties. Unlogged rows are not in the WAL, so no standby has
// them, and a server deletes them when it starts as a standby. Only a clean restart in place keeps them.
import * as z from 'zod';
import { rootScriptArgv } from '../../host/files/owner-script.ts';
import { cleanLine } from '../../host/foreign-text.ts';
import { OperationalError, type Exec } from '../../host/processes/exec.ts';
import { parseJson } from '../../json.ts';
import { formatSize } from '../../units/size.ts';
import { extractErrors } from '../client/libpq/stderr.ts';
import { formatPgOptionsAssignment } from '../client/session-settings.ts';
import { recordOf } from '../../record-schema.ts';

/** `path`: the table's file in the data directory. `bytes`: null on a standby, which does not have that file. */
const tableSchema = z.object({ name: z.string(), path: z.string(), bytes: z.number().nullable() });
export type UnloggedTable = z.infer<typeof tableSchema>;

/** `failures`: for each database that could not be read, its name and the error. */
export type UnloggedSurvey = { readonly tables: readonly UnloggedTable[]; readonly failures: readonly string[] };

/** Runs a query in a database, and returns its only value. Throws `OperationalError`. */
export type AskDatabase = (database: string, sql: string) => Promise<string>;

/** A connection limit of -2 marks the remains of an interrupted DROP DATABASE. */
const databasesSql = `select json_object_agg(datname, datallowconn order by datname) from pg_database
 where datname <> 'template0' and datconnlimit <> -2`;

/** An unlogged sequence starts again too. That is harmless if it belongs to an unlogged table. */
const tablesSql = `select coalesce(json_agg(json_build_object('name', format('%s in %I', oid::regclass, current_database()),
 'path', pg_relation_filepath(oid), 'bytes', case when not pg_is_in_recovery() then pg_relation_size(oid) end) order by relname), '[]')
 from pg_class c where relpersistence = 'u' and (relkind = 'r' or relkind = 'S' and not exists
 (select from pg_depend d join pg_class owner on owner.oid = d.refobjid where d.classid = 'pg_class'::regclass
 and d.refclassid = d.classid and d.objid = c.oid and owner.relpersistence = 'u'))`;

/** Lists the unlogged tables of all databases. */
export async function surveyUnloggedTables(ask: AskDatabase): Promise<UnloggedSurvey> {
  const tables: UnloggedTable[] = [];
  const failures: string[] = [];
  const read = async <T>(database: string, sql: string, schema: z.ZodType<T>): Promise<T | undefined> => {
    try {
      const { data } = schema.safeParse(parseJson(await ask(database, sql)));
      if (data === undefined) throw new OperationalError('unexpected answer');
      return data;
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      failures.push(`${database}: ${error.message}`);
      return undefined;
    }
  };
  const databases = await read('postgres', databasesSql, recordOf(z.boolean()));
  for (const [database, isOpen] of Object.entries(databases ?? {})) {
    if (isOpen) tables.push(...((await read(database, tablesSql, z.array(tableSchema))) ?? []));
    else failures.push(`${database}: it allows no connections`);
  }
  return { tables, failures };
}

const maxListed = 20;

function formatList(items: readonly string[]): string {
  const more = items.length > maxListed ? [`and ${items.length - maxListed} more`] : [];
  return [...items.slice(0, maxListed).map((item) => cleanLine(item)), ...more].join(', ');
}

/** Returns the lines of a plan that name the tables, the largest first; none if certainly no row is lost. */
export function describeUnloggedLoss({ tables, failures }: UnloggedSurvey): readonly string[] {
  const filled = tables
    .filter(({ bytes }) => bytes !== 0)
    .toSorted((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0))
    .map(({ name, bytes }) => (bytes === null ? name : `${name} (${formatSize(bytes)})`));
  return [
    ...(filled.length === 0
      ? []
      : [
          `these unlogged tables lose all their rows: ${formatList(filled)}. To keep the rows, first run ALTER TABLE … SET LOGGED`,
        ]),
    ...(failures.length === 0
      ? []
      : [
          `any unlogged tables lose all their rows, and not every database could be searched for them (${formatList(failures)})`,
        ]),
  ];
}

/** A running server: its data directory, its programs and its service user. */
type ServerPlace = Readonly<Record<'data' | 'bindir' | 'user', string>>;

const options = formatPgOptionsAssignment({ statement_timeout: '10s' });

/**
 * Lines 4 and 5 of postmaster.pid have the port and the socket. Unlike the option -d, PGDATABASE takes every name
 * literally.
 */
const psqlScript =
  'PGPORT=$(sed -n 4p "$1/postmaster.pid") PGHOST=$(sed -n 5p "$1/postmaster.pid") PGDATABASE=$3 exec "$2/psql" -XAtqw -c "$4"';

/** Returns the lines of `describeUnloggedLoss` for the server of a host. `exec` runs programs there as root. */
export async function findUnloggedLossOnHost(exec: Exec, place: ServerPlace): Promise<readonly string[]> {
  return describeUnloggedLoss(await surveyUnloggedTables(createHostQuery(exec, place)));
}

export function createHostQuery(exec: Exec, { data, bindir, user }: ServerPlace): AskDatabase {
  return async (database, sql) => {
    const psql = ['env', options, 'sh', '-c', psqlScript, 'unlogged', data, bindir, database, sql];
    const argv = rootScriptArgv('cd /; as_user "$@"', ['unlogged', user, ...psql]);
    const { code, stdout, stderr, failure } = await exec({ argv, timeoutMs: 30_000 });
    if (code !== 0) throw new OperationalError(failure ?? extractErrors(stderr));
    return stdout;
  };
}
