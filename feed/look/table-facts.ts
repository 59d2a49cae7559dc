// Reads the definitions of the tables in the schema `public`. The same query serves a region and the global database.
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { parseJson } from '../../lib/json.ts';
import type { Row } from '../../lib/postgres/client/session.ts';
import { recordOf } from '../../lib/record-schema.ts';

/** Returns a zod schema that converts SQL null to undefined. */
export const optional = <T extends z.ZodType>(type: T) => type.nullable().transform((value) => value ?? undefined);

/**
 * The condition that the relation `c` is a table that a feed can cover. PostgreSQL never replicates an unlogged table.
 */
export const isFeedTableSql = `c.relnamespace = 'public'::regnamespace and c.relkind in ('r', 'p') and c.relpersistence = 'p'`;

/**
 * Selects the name of the relation `c`. Outside `public`, the name is in SQL's spelling and has its schema, so that
 * namesakes differ.
 */
export const tableNameSql = `case when c.relnamespace = 'public'::regnamespace then c.relname::text
 else format('%s.%I', c.relnamespace::regnamespace, c.relname) end`;

/** Selects the key columns of the index `i` of the table `c` that meets the condition; null if there is none. */
const formatIndexColumns = (condition: string): string => `(select json_agg(a.attname order by k.place)
 from pg_index i, unnest(i.indkey[0:i.indnkeyatts - 1]) with ordinality k (number, place), pg_attribute a
 where i.indrelid = c.oid and (${condition}) and a.attrelid = c.oid and a.attnum = k.number)`;

// A deferrable primary key is no replica identity.
const identityIndexSql = formatIndexColumns(
  "case c.relreplident when 'd' then i.indisprimary and i.indimmediate when 'i' then i.indisreplident end",
);

const keySql = `coalesce(${identityIndexSql}, ${formatIndexColumns('i.indisprimary')}, (select json_agg(a.attname) from pg_attribute a
 where a.attrelid = c.oid and a.attname = 'id' and a.attnotnull and a.atttypid in ('int4'::regtype, 'int8'::regtype)), '[]')`;

/** Selects a JSON array of tables, with both the partitioned tables and their partitions. */
export const tablesSql = `(select coalesce(json_agg(json_build_object(
 'name', c.relname, 'isParent', c.relkind = 'r' and c.relhassubclass, 'isOwned', pg_has_role(c.relowner, 'USAGE'), 'bytes', pg_table_size(c.oid),
 'identity', case c.relreplident when 'f' then '"full"' else coalesce(${identityIndexSql}, '[]') end, 'key', ${keySql},
 'columns', (select coalesce(json_object_agg(a.attname, format_type(a.atttypid, a.atttypmod)), '{}') from pg_attribute a
  where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attgenerated = ''),
 'generated', (select coalesce(json_agg(a.attname), '[]') from pg_attribute a
  where a.attrelid = c.oid and not a.attisdropped and a.attgenerated <> ''),
 'required', (select coalesce(json_agg(a.attname), '[]') from pg_attribute a
  where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attnotnull and not a.atthasdef and a.attidentity = '')
 ) order by c.relname), '[]')
 from pg_class c where ${isFeedTableSql})`;

export const tableFactsSchema = z.object({
  name: z.string(),
  isParent: z.boolean(),
  isOwned: z.boolean(),
  bytes: z.number(),
  identity: z.array(z.string()).or(z.literal('full')),
  key: z.array(z.string()),
  columns: recordOf(z.string()),
  generated: z.array(z.string()),
  required: z.array(z.string()),
});

/** Returns the JSON value in the column `facts`. Throws `OperationalError` if the value does not match `schema`. */
export function parseFactsRow<T>(rows: readonly Row[], schema: z.ZodType<T>): T {
  const value = rows[0]?.['facts'];
  const result = schema.safeParse(parseJson(typeof value === 'string' ? value : undefined));
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new OperationalError(`the server’s answer is invalid: ${issue?.path.join('.')}: ${issue?.message}`);
}
