// Pieces of SQL with which the restored server writes statements from its catalog.

export const formatRoleSql = (oid: string): string => `case ${oid} when 0 then 'public' else ${oid}::regrole::text end`;

/**
 * Late minor versions of PostgreSQL give each new column the option pg_attver. That is the server's own, so pg_dump
 * leaves it out too.
 */
export const formatOptionsSql = (options: string, prefix = ''): string =>
  `'set (' || (select string_agg(format('${prefix}%I = %L', option_name, option_value), ', ' order by option_name collate "C") from pg_options_to_table(${options}) where option_name <> 'pg_attver') || ')'`;

/** Without ONLY, the index of a partitioned table adopts those of its partitions. */
export const formatIndexSql = (index: string, table: string): string =>
  `replace(pg_get_indexdef(${index}), ' ON ONLY ' || ${table}::text, ' ON ' || ${table}::text)`;

/** For a row of aclexplode(). */
export const formatGrantSql = (object: string, columns = "''"): string =>
  `format('grant %s%s on %s to %s%s', privilege_type, ${columns}, ${object}, ${formatRoleSql('grantee')}, case when is_grantable then ' with grant option' end)`;

export const formatGrantsSql = (object: string, acl: string, owner: string): string =>
  `(select string_agg(${formatGrantSql(object)}, '; ') from aclexplode(${acl}) where grantee <> ${owner})`;

/** For a row of pg_policy: the statement without its expressions. */
export const policyHeadSql = `concat(format('create policy %I on %s as ', polname, polrelid::regclass), case when polpermissive then 'permissive' else 'restrictive' end,
 ' for ', case polcmd when 'r' then 'select' when 'a' then 'insert' when 'w' then 'update' when 'd' then 'delete' else 'all' end,
 ' to ', (select string_agg(${formatRoleSql('one')}, ', ') from unnest(polroles) one))`;

export const policySql = `concat(${policyHeadSql},
 ' using (' || pg_get_expr(polqual, polrelid) || ')', ' with check (' || pg_get_expr(polwithcheck, polrelid) || ')')`;
