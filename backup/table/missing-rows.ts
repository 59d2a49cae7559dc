// Tells how the rows of a restored table go back into the live table from which they were deleted.
import type { Session } from '../../lib/postgres/client/session.ts';

type Tables = Readonly<Record<'original' | 'restored', Readonly<{ sql: string }>>>;

/** The columns that both tables have and that take a value, and the live table's primary key if the copy has it too. */
const columnsSql = `select string_agg(quote_ident(a.attname), ', ' order by a.attnum) filter (where a.attgenerated = '' and r.attname is not null) as columns,
  case when bool_and(r.attname is not null) filter (where a.attnum = any (k.conkey)) then
    string_agg(format('live.%1$I = earlier.%1$I', a.attname), ' AND ' order by a.attnum) filter (where a.attnum = any (k.conkey)) end as key
from pg_attribute a
  left join pg_attribute r on r.attrelid = to_regclass($2) and r.attname = a.attname
  left join pg_constraint k on k.conrelid = a.attrelid and k.contype = 'p'
where a.attrelid = to_regclass($1) and a.attrelid <> to_regclass($2) and a.attnum > 0 and not a.attisdropped`;

const page = 'docs/troubleshoot/restore-table.md';

/** Returns no lines if the live database has no such table. The statement changes and removes no live row. */
export async function describeMissingRows(live: Session, { original, restored }: Tables): Promise<readonly string[]> {
  const [{ columns, key } = {}] = await live.query(columnsSql, [original.sql, restored.sql]);
  if (typeof columns !== 'string') return [];
  if (typeof key !== 'string') return [`To put deleted rows back without a primary key, see ${page}.`];
  const statement = [
    `  INSERT INTO ${original.sql} (${columns}) OVERRIDING SYSTEM VALUE`,
    `    SELECT ${columns} FROM ${restored.sql} earlier`,
    `    WHERE NOT EXISTS (SELECT FROM ${original.sql} live WHERE ${key});`,
  ];
  // The output would change such a name, and so the statement.
  if (/[\p{C}\p{Zl}\p{Zp}]/u.test(statement.join(''))) return [`To put deleted rows back, see ${page}.`];
  return [
    'To put all rows back that were deleted since, and keep the newer ones, run as the table’s owner:',
    ...statement,
    'If the DELETE has cascaded, restore those tables to the same point too. At the end, drop the restored tables.',
  ];
}
