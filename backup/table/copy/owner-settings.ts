// Chooses the settings under which the owner's statements run. A function may name others without their schema, and a
// check may hold only in one time zone. So a statement that fails with cfha's settings is tried again with those that
// the owner's own sessions have.
import { readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';

/** Returns the SQL that prepares each attempt. `schemas`: those of the statement's operators. */
export type SetupFormatter = (schemas: readonly string[]) => { readonly first: string; readonly second: string };

/** In the order of precedence: the role in the database, the role, the database, all roles, the files, the default. */
const settingsSql = `select s.name, s.setting as fixed, coalesce(
  (select option_value from pg_db_role_setting, pg_options_to_table(setconfig) where lower(option_name) = lower(s.name)
   and setrole in (0, quote_ident($1)::regrole::oid) and setdatabase in (0, (select oid from pg_database where datname = current_database()))
   order by setrole desc, setdatabase desc limit 1),
  (select f.setting from pg_file_settings f where lower(f.name) = lower(s.name) and error is null order by seqno desc limit 1),
  boot_val) as own
 from pg_settings s where s.name in ('search_path', 'TimeZone', 'DateStyle')`;

/**
 * In these schemas, a role without the owner's rights has overloaded a name. That role's code could be called instead
 * of the intended one.
 */
const untrustedSql = `with code (name, schema, author) as (
  select proname, pronamespace, proowner from pg_proc union select oprname, oprnamespace, oprowner from pg_operator)
 select distinct nspname from code join code other using (name) join pg_namespace n on n.oid = code.schema
 where code.author <> other.author and not pg_has_role(code.author, $1::name, 'usage')`;

/** Source: PostgreSQL src/backend/utils/adt/varlena.c (SplitIdentifierString). */
function splitSearchPath(path: string, owner: string): readonly string[] {
  return [...path.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)]
    .map(
      ([plain, quoted]) =>
        quoted?.replaceAll('""', '"') ?? plain.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase()),
    )
    .map((name) => (name === '$user' ? owner : name));
}

export async function readOwnerSettings(live: Session, owner: string): Promise<SetupFormatter> {
  const settings = await live.query(settingsSql, [owner]);
  const untrusted = (await live.query(untrustedSql, [owner])).map((row) => readText(row, 'nspname'));
  // PostgreSQL's own schema stays the first, and cfha's temporary tables hide no other.
  const barred = new Set(['', 'pg_catalog', 'pg_temp', ...untrusted]);
  const formatPath = (schemas: readonly string[]): string =>
    [...schemas.filter((name) => !barred.has(name)), 'pg_temp'].map(quoteIdentifier).join(', ');
  const format = (column: 'fixed' | 'own', schemas: readonly string[]): string =>
    settings
      .map((row) => {
        const [name, value] = [readText(row, 'name'), readText(row, column)];
        return `set local ${name} = ${name === 'search_path' ? formatPath([...schemas, ...splitSearchPath(value, owner)]) : quoteLiteral(value)}`;
      })
      .concat("set local default_tablespace = ''") // the statement before may have chosen another
      .join('; ');
  return (schemas) => ({ first: format('fixed', schemas), second: format('own', schemas) });
}
