// Resolves the names in a call of `cfha backup restore-table` on the live server, and refuses a new name that is taken.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { listDatabases, withSession } from '../../lib/jobs/server.ts';
import { readSqlState } from '../../lib/postgres/client/failure.ts';
import { readBoolean, readCount, readOptionalNumber, readText } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import type { NameKeys } from './search/drop-filter.ts';
import { queryRow } from './sessions.ts';

/** `table` and `as` are written as in SQL. */
export type GivenNames = {
  readonly table: string;
  readonly as: string | undefined;
  readonly database: string | undefined;
};

/** `sql`, which has both parts, and `schemaSql` are quoted where SQL needs that. */
export type TableName = {
  readonly schema: string;
  readonly name: string;
  readonly sql: string;
  readonly schemaSql: string;
};

/** Identifies a table, whatever it and its database were called. */
export type TableOids = { readonly databaseOid: number; readonly oid: number };

export type TableNames = {
  readonly database: string;
  readonly original: TableName;
  readonly restored: TableName;
  readonly keys: NameKeys;
};

/** Returns the SQL for a name with a suffix. The name is shortened, so that PostgreSQL does not cut the suffix off. */
export const formatSuffixSql = (name: string, suffix: string): string =>
  `(select whole from generate_series(1, 63) kept, concat(left(${name}, kept), ${suffix}) whole
 where whole::name::text = whole order by kept desc limit 1)`;

/** Returns the SQL condition that a schema has a relation or a type of a name. */
export const formatTakenSql = (schema: string, name: string): string =>
  `exists (select from pg_namespace home where nspname = ${schema}::name and (
 exists (select from pg_class where relnamespace = home.oid and relname = ${name}::name) or
 exists (select from pg_type where typnamespace = home.oid and typname = ${name}::name)))`;

const keysSql = `select (select oid from pg_database where datname = current_database()) as database,
 (select oid from pg_namespace where nspname = $1::name) as schema, hashname($1)::oid as schema_hash, hashname($2::name)::oid as table_hash,
 quote_ident(${formatSuffixSql('$2', "'_restored'")}) as default_name`;

export async function resolveNames({ settings: { data } }: Job, given: GivenNames): Promise<TableNames> {
  const database = chooseDatabase(await listDatabases(data), given.database);
  return withSession({ data, database }, async (live) => {
    const original = await parseName(live, given.table, 'public');
    const row = await queryRow(live, keysSql, [original.schema, original.name]);
    const restored = await parseName(live, given.as ?? readText(row, 'default_name'), original.schema);
    await expectFreeName(live, restored);
    const keys = {
      databaseOid: readCount(row, 'database'),
      schemaOid: readOptionalNumber(row, 'schema'),
      schemaHash: readCount(row, 'schema_hash'),
      tableHash: readCount(row, 'table_hash'),
    };
    return { database, original, restored, keys };
  });
}

function chooseDatabase(databases: readonly string[], given: string | undefined): string {
  const [first = 'postgres', ...others] = databases.filter((name) => name !== 'postgres');
  if (given === undefined && others.length === 0) return first;
  if (given !== undefined && databases.includes(given)) return given;
  const problem = given === undefined ? 'the server has several databases' : `the server has no open database ${given}`;
  throw new OperationalError(`${problem}. Name one of these with --database: ${databases.join(', ')}`);
}

const parseSql = `select schema, name, format('%I.%I', schema, name) as sql, quote_ident(schema) as schema_sql
 from parse_ident($1) parts, coalesce(parts[cardinality(parts) - 1], $2) schema, concat(parts[cardinality(parts)]) name
 where cardinality(parts) <= 2 and parts::name[]::text[] = parts`;
const invalidParameterValue = '22023';

async function parseName(live: Session, text: string, defaultSchema: string): Promise<TableName> {
  const invalid = new OperationalError(
    `${text} is not the name of a table. Write TABLE or SCHEMA.TABLE as in SQL, each of at most 63 bytes: 'sales."Open Orders"'`,
  );
  const [row] = await live.query(parseSql, [text, defaultSchema]).catch((error: unknown) => {
    throw readSqlState(error) === invalidParameterValue ? invalid : error;
  });
  if (row === undefined) throw invalid;
  const schema = readText(row, 'schema');
  if (/^(pg_|information_schema$)/.test(schema))
    throw new OperationalError(`the schema ${schema} is reserved for PostgreSQL. Name another one`);
  return { schema, name: readText(row, 'name'), sql: readText(row, 'sql'), schemaSql: readText(row, 'schema_sql') };
}

export async function expectFreeName(live: Session, { schema, name, sql }: TableName): Promise<void> {
  if (readBoolean(await queryRow(live, `select ${formatTakenSql('$1', '$2')} as taken`, [schema, name]), 'taken'))
    throw new OperationalError(`${sql} exists, and is never overwritten. Name a new table with --as`);
}
