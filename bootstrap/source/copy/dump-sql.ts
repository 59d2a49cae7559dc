// The SQL that copies what pg_dump leaves out, because it belongs to no single database: roles, tablespaces, their
// settings and grants. The definitions travel as rows of JSON, so neither psql nor the server can execute them as
// commands.
import { onlyIf } from './inventory-sql.ts';

/** The database from which the new instance is filled. The encoding is SQL_ASCII, so names keep their bytes. */
export const workDatabase = 'cfha-dump';

const printRows = (kind: string, query: string): string =>
  `COPY (SELECT '${kind}', row_to_json(r) FROM (${query}) r) TO STDOUT;\n`;

const printGrants = (type: string, objects: string): string =>
  printRows(
    'grant',
    `SELECT '${type}'::text AS type, name, (item).grantee = 0 AS public, pg_get_userbyid((item).grantee) AS grantee, (item).privilege_type, (item).is_grantable
     FROM (SELECT name, aclexplode(nullif(acl, '{}')) AS item FROM (${objects}) o (name, acl)) items`,
  );

/**
 * Prints the definitions, for PostgreSQL 9.2 and later. Whole catalog rows are printed where their columns differ
 * between versions.
 */
export const readGlobalsSql = [
  printRows(
    'role',
    "SELECT *, shobj_description(oid, 'pg_authid') AS comment FROM pg_authid WHERE rolname !~ '^pg_' ORDER BY oid",
  ),
  printRows(
    'membership',
    'SELECT *, pg_get_userbyid(roleid) AS granted, pg_get_userbyid(member) AS receiver FROM pg_auth_members',
  ),
  printRows(
    'setting',
    'SELECT rolname, unnest(setconfig) AS setting FROM pg_db_role_setting LEFT JOIN pg_authid a ON a.oid = setrole WHERE setdatabase = 0',
  ),
  printRows(
    'tablespace',
    `SELECT oid::text AS id, spcname, pg_get_userbyid(spcowner) AS owner, spcoptions, shobj_description(oid, 'pg_tablespace') AS comment
     FROM pg_tablespace WHERE oid >= 16384`,
  ),
  printGrants('TABLESPACE', 'SELECT spcname, spcacl FROM pg_tablespace'),
  onlyIf('v15', printGrants('PARAMETER', 'SELECT parname, paracl FROM pg_parameter_acl')),
].join('');

/** Creates the tablespace with the OID `id` at the source, in `location`. Both are variables of psql. */
export const createTablespaceSql = `SELECT format('CREATE TABLESPACE %I LOCATION %L', entry->>'spcname', :'location')
FROM public.source WHERE kind = 'tablespace' AND entry->>'id' = :'id' \\gexec`;

const createRoles = `FOR one IN SELECT entry FROM public.source WHERE kind = 'role' AND entry->>'rolname' <> current_user LOOP
    EXECUTE format('CREATE ROLE %I %s CONNECTION LIMIT %s PASSWORD %L', one->>'rolname',
      (SELECT string_agg(CASE WHEN (one->>key)::boolean THEN '' ELSE 'NO' END || word, ' ')
       FROM (VALUES ('rolsuper', 'SUPERUSER'), ('rolinherit', 'INHERIT'), ('rolcreaterole', 'CREATEROLE'), ('rolcreatedb', 'CREATEDB'),
         ('rolcanlogin', 'LOGIN'), ('rolreplication', 'REPLICATION'), ('rolbypassrls', 'BYPASSRLS')) known (key, word) WHERE one ? key),
      (one->>'rolconnlimit')::integer, one->>'rolpassword') || coalesce(' VALID UNTIL ' || quote_literal(one->>'rolvaliduntil'), '');
    EXECUTE format('COMMENT ON ROLE %I IS %L', one->>'rolname', one->>'comment');
  END LOOP;
  FOR one IN SELECT entry FROM public.source WHERE kind = 'role' AND entry->>'rolname' = current_user LOOP
    EXECUTE format('ALTER ROLE %I PASSWORD %L', one->>'rolname', one->>'rolpassword');
  END LOOP;`;

// Since version 16, several roles may have granted the same membership. The options of these grants are combined with
// OR.
const grantMemberships = `FOR one IN SELECT jsonb_build_object('granted', entry->'granted', 'receiver', entry->'receiver',
      'admin', bool_or((entry->>'admin_option')::boolean), 'inherit', bool_or((entry->>'inherit_option')::boolean), 'set', bool_or((entry->>'set_option')::boolean))
    FROM public.source WHERE kind = 'membership' GROUP BY entry->'granted', entry->'receiver' LOOP
    EXECUTE format('GRANT %I TO %I', one->>'granted', one->>'receiver') || CASE
      WHEN one->>'set' IS NOT NULL THEN format(' WITH ADMIN %s, INHERIT %s, SET %s', one->>'admin', one->>'inherit', one->>'set')
      WHEN (one->>'admin')::boolean THEN ' WITH ADMIN OPTION' ELSE '' END;
  END LOOP;`;

// ALTER ROLE accepts the name of an object that this database lacks, such as a text search configuration. ALTER ROLE
// quotes each element of these lists, so the elements are passed singly.
const applySettings = `FOR one IN SELECT entry FROM public.source WHERE kind = 'setting' LOOP
    name := split_part(one->>'setting', '=', 1);
    value := substr(one->>'setting', length(name) + 2);
    EXECUTE format('ALTER ROLE %s SET %I TO %s', coalesce(quote_ident(one->>'rolname'), 'ALL'), name, coalesce(
      (SELECT string_agg(quote_literal(coalesce(replace(part[1], '""', '"'), part[2])), ', ')
       FROM regexp_matches(value, '"((?:[^"]|"")*)"|([^", ]+)', 'g') part
       WHERE lower(name) IN ('search_path', 'temp_tablespaces', 'local_preload_libraries', 'session_preload_libraries')),
      quote_literal(value)));
  END LOOP;`;

const describeTablespaces = `FOR one IN SELECT entry FROM public.source JOIN pg_tablespace ON spcname = entry->>'spcname' WHERE kind = 'tablespace' LOOP
    EXECUTE format('ALTER TABLESPACE %I OWNER TO %I', one->>'spcname', one->>'owner');
    EXECUTE format('COMMENT ON TABLESPACE %I IS %L', one->>'spcname', one->>'comment');
    FOR value IN SELECT jsonb_array_elements_text(nullif(one->'spcoptions', 'null')) LOOP
      EXECUTE format('ALTER TABLESPACE %I SET (%I = %L)', one->>'spcname', split_part(value, '=', 1), split_part(value, '=', 2));
    END LOOP;
  END LOOP;`;

const grantPrivileges = `FOR one IN SELECT entry FROM public.source WHERE kind = 'grant'
      AND (entry->>'type' = 'PARAMETER' OR entry->>'name' IN (SELECT spcname FROM pg_tablespace)) LOOP
    EXECUTE format('GRANT %s ON %s %I TO %s %s', substring(one->>'privilege_type' FROM '^(CREATE|SET|ALTER SYSTEM)$'),
      substring(one->>'type' FROM '^(TABLESPACE|PARAMETER)$'), one->>'name',
      CASE WHEN (one->>'public')::boolean THEN 'PUBLIC' ELSE quote_ident(one->>'grantee') END,
      CASE WHEN (one->>'is_grantable')::boolean THEN 'WITH GRANT OPTION' END);
  END LOOP;`;

/**
 * Applies the definitions in the table `source` to the new instance, whose tablespaces exist already. The superuser gets
 * only the password.
 */
export const createGlobalsSql = `DO $do$
DECLARE one jsonb; name text; value text;
BEGIN
  ${[createRoles, grantMemberships, describeTablespaces, grantPrivileges, applySettings].join('\n  ')}
END $do$`;

/** The setting of a database that a move has opened. The value is the former connection limit. */
const openedSetting = 'cfha.closed_with_limit';

// ALTER DATABASE has the option ALLOW_CONNECTIONS since version 9.5.
const allowConnections = (
  allowed: boolean,
  limit: string,
): string => `IF current_setting('server_version_num')::integer >= 90500 THEN
      EXECUTE format('ALTER DATABASE %I ALLOW_CONNECTIONS ${String(allowed)} CONNECTION LIMIT %s', one.datname, ${limit});
    ELSE UPDATE pg_database SET datallowconn = ${String(allowed)}, datconnlimit = ${limit} WHERE datname = one.datname; END IF;`;

/**
 * Opens each closed database for superusers, whom a connection limit of 0 does not stop. The same transaction marks the
 * database, so that it is closed again even if the next run has to do that.
 */
export const openDatabasesSql = `DO $do$ DECLARE one record; BEGIN
  FOR one IN SELECT datname, datconnlimit FROM pg_database WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0' LOOP
    EXECUTE format('ALTER DATABASE %I SET ${openedSetting} = %L', one.datname, one.datconnlimit);
    ${allowConnections(true, '0')}
  END LOOP;
END $do$`;

/** Closes the databases that `openDatabasesSql` has opened, and their copies. */
export const closeDatabasesSql = `DO $do$ DECLARE one record; BEGIN
  FOR one IN SELECT datname, split_part(setting, '=', 2)::integer AS former
    FROM (SELECT setdatabase, unnest(setconfig) AS setting FROM pg_db_role_setting WHERE setrole = 0) s JOIN pg_database d ON d.oid = setdatabase
    WHERE split_part(setting, '=', 1) = '${openedSetting}' LOOP
    EXECUTE format('ALTER DATABASE %I RESET ${openedSetting}', one.datname);
    ${allowConnections(false, 'one.former')}
  END LOOP;
END $do$`;
