// The psql scripts that list what a server contains, in words that do not depend on its version (9.2 or later) or its
// settings. Each line has four columns: `must` or `may`, the kind of the item, its name, and its value. A move must
// keep the `must` lines. The `may` lines are what a move can leave behind by design, or what needs an administrator
// afterwards. A line that starts with `has` is a default, which matters only if the source has it as a `may` line.

/**
 * How much an inventory reads. `catalog`: only the objects. `count`: also the values of sequences and the number of
 * rows of each table. `content`: also a checksum of all rows and large objects, from PostgreSQL 12 on.
 */
export type InventoryDepth = 'catalog' | 'count' | 'content';

/**
 * Prints the server's settings. The value is `?` if another setting hides it, so this script comes before
 * `prologueSql`.
 */
export const serverSettingsSql = `COPY (SELECT CASE source WHEN 'configuration file' THEN 'may' ELSE 'has' END, 'server setting'::text, name,
  CASE WHEN source IN ('configuration file', 'default', 'override') THEN current_setting(name) ELSE '?' END FROM pg_settings) TO STDOUT;\n`;

/** Makes the text of each value independent of the server's settings. */
export const prologueSql = `SET datestyle = 'ISO, YMD'; SET intervalstyle = postgres; SET timezone = 'UTC'; SET extra_float_digits = 3; SET bytea_output = hex;
SET quote_all_identifiers = off; SET standard_conforming_strings = on;
`;

/**
 * Returns the statement that prints the rows of a query, whose columns are kind, name and value. COPY escapes tabs and
 * line breaks.
 */
const list = (rank: 'must' | 'may', suffix: string, query: string): string =>
  `COPY (SELECT '${rank}', kind::text, name::text || ${suffix}, coalesce(value::text, '') FROM (${query}) q (kind, name, value)) TO STDOUT;\n`;
const inDatabase = "' in ' || current_database()";
const ofServer = (query: string): string => list('must', "''", query);
const ofDatabase = (query: string): string => list('must', inDatabase, query);
const remarkOfServer = (query: string): string => list('may', "''", query);
const remarkOfDatabase = (query: string): string => list('may', inDatabase, query);

/** Returns statements that run only if a psql variable is true. */
export const onlyIf = (variable: string, statements: string, otherwise = ''): string =>
  `\\if :${variable}\n${statements}\\else\n${otherwise}\\endif\n`;

/**
 * Returns the expression for an object's owner and for the privileges of other roles. Grantors are left out, because a
 * restore changes them. MAINTAIN is left out, because a restore into version 17 adds it to every GRANT ALL.
 */
const describeRights = (acl: string, owner: string): string => `'owner ' || pg_get_userbyid(${owner}) || coalesce((
  SELECT ', ' || string_agg(DISTINCT (CASE grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(grantee)::text END || ' ' || privilege_type
    || CASE WHEN is_grantable THEN '*' ELSE '' END) COLLATE "C", ', ')
  FROM aclexplode(nullif(${acl}, '{}')) WHERE grantee <> ${owner} AND privilege_type <> 'MAINTAIN'), '')`;
const describeRightsOf = (prefix: string, type: string, owner = `${prefix}owner`): string =>
  describeRights(`coalesce(${prefix}acl, acldefault('${type}', ${owner}))`, owner);

/** The objects of an extension are those of its installed version, so they may differ. */
const isOutsideExtensions = (catalog: string, oid: string): string =>
  `NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = '${catalog}'::regclass AND objid = ${oid} AND deptype = 'e')`;

/** The schema cfha_jobs of the database postgres has the records of one region's jobs, and does not move. */
const schemas = `(SELECT oid AS nspoid, nspname, nspowner, nspacl FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
  AND (nspname, current_database()) <> ('cfha_jobs', 'postgres')) schemas`;

const relations = `(SELECT c.oid AS reloid, c.*, nspname || '.' || relname AS path FROM pg_class c JOIN ${schemas} ON nspoid = relnamespace
  WHERE ${isOutsideExtensions('pg_class', 'c.oid')}) relations`;
const indexes = `(SELECT path || ': ' || i.relname AS path, indisvalid, indisunique, i.reltablespace
  FROM ${relations} JOIN pg_index ON indrelid = reloid JOIN pg_class i ON i.oid = indexrelid) indexes`;

const databases = `(SELECT oid AS datoid, * FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2) databases`;
const settings = `(SELECT coalesce((SELECT 'role ' || rolname FROM pg_roles WHERE oid = setrole), 'all roles')
    || coalesce(' in ' || datname, '') AS scope, unnest(setconfig) AS setting
  FROM pg_db_role_setting LEFT JOIN ${databases} ON datoid = setdatabase WHERE setdatabase = 0 OR datoid IS NOT NULL) settings`;

/** The role postgres is the superuser of every region, and stays as initdb has made it. */
const isMovedRole = "rolname !~ '^pg_' AND rolname <> 'postgres'";
const membership = "pg_get_userbyid(member) || ' in ' || pg_get_userbyid(roleid)";

/** What the script prints about roles, databases and tablespaces. Only a superuser gets the passwords. */
export const serverObjectsSql = [
  ofServer(`SELECT 'role', rolname, ROW(rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication,
    row_to_json(r)::text LIKE '%"rolbypassrls":true%', rolconnlimit, coalesce(rolvaliduntil, 'infinity')) FROM pg_roles r WHERE ${isMovedRole}`),
  onlyIf(
    'super',
    ofServer(
      `SELECT 'password', rolname, rolpassword FROM pg_authid WHERE ${isMovedRole} AND rolpassword ~ '^(md5|SCRAM-)'`,
    ),
  ),
  ofServer(`SELECT 'membership', ${membership}, bool_or(admin_option) FROM pg_auth_members GROUP BY 2`),
  onlyIf(
    'v16',
    ofServer(
      `SELECT 'membership options', ${membership}, ROW(bool_or(inherit_option), bool_or(set_option)) FROM pg_auth_members GROUP BY 2`,
    ),
  ),
  // PostgreSQL writes the elements of a list with blanks and quotes of its own choice.
  ofServer(`SELECT 'setting', lower(split_part(setting, '=', 1)) || ' of ' || scope, translate(substr(setting, strpos(setting, '=')), '" ', '')
    FROM ${settings}`),
  onlyIf(
    'v15',
    ofServer(
      `SELECT 'grants on parameter', parname, substring(${describeRights('paracl', '10::oid')} FROM ',.*') FROM pg_parameter_acl`,
    ),
  ),
  ofServer(`SELECT 'database', datname, ROW(pg_encoding_to_char(encoding), datcollate, datctype, datistemplate, datallowconn, datconnlimit)::text
    || ' ' || ${describeRightsOf('dat', 'd', 'datdba')} FROM ${databases}`),
  onlyIf(
    'v10',
    ofServer(
      `SELECT 'subscription', subname || ' in ' || datname, subpublications FROM pg_subscription JOIN ${databases} ON datoid = subdbid`,
    ),
  ),
  ofServer(
    `SELECT 'tablespace', spcname, ROW(spcoptions)::text || ' ' || ${describeRightsOf('spc', 't')} FROM pg_tablespace WHERE oid >= 16384`,
  ),
  ofServer(
    `SELECT 'tablespace of database', datname, spcname FROM ${databases} JOIN pg_tablespace t ON t.oid = dattablespace`,
  ),
].join('');

/** What the script prints about the objects of the current database. */
export const databaseObjectsSql = [
  ofDatabase(`SELECT 'extension', extname, '' FROM pg_extension`),
  ofDatabase(
    `SELECT 'schema', nspname, ${describeRightsOf('nsp', 'n')} FROM ${schemas} WHERE ${isOutsideExtensions('pg_namespace', 'nspoid')}`,
  ),
  ofDatabase(
    `SELECT 'relation', path, relkind::text || ', ' || ${describeRights('relacl', 'relowner')} FROM ${relations} WHERE relkind NOT IN ('i', 'I')`,
  ),
  ofDatabase(`SELECT 'grants on column', path || '.' || attname, ${describeRights('attacl', 'relowner')} FROM ${relations}
    JOIN pg_attribute ON attrelid = reloid WHERE NOT attisdropped AND EXISTS (SELECT 1 FROM aclexplode(nullif(attacl, '{}')))`),
  ofDatabase(`SELECT 'index', path, indisunique FROM ${indexes} WHERE indisvalid`),
  ofDatabase(`SELECT 'tablespace of relation', path, spcname FROM (SELECT path, reltablespace FROM ${relations} WHERE relkind IN ('r', 'm')
    UNION ALL SELECT path, reltablespace FROM ${indexes} WHERE indisvalid) placed JOIN pg_tablespace t ON t.oid = reltablespace`),
  ofDatabase(
    `SELECT 'foreign key', path || ': ' || conname, '' FROM ${relations} JOIN pg_constraint ON conrelid = reloid WHERE contype = 'f' AND conislocal`,
  ),
  ofDatabase(
    `SELECT 'trigger', path || ': ' || tgname, '' FROM ${relations} JOIN pg_trigger ON tgrelid = reloid WHERE NOT tgisinternal`,
  ),
  ofDatabase(`SELECT 'function', nspname || '.' || proname || '(' || oidvectortypes(proargtypes) || ')', ${describeRightsOf('pro', 'f')}
    FROM pg_proc p JOIN ${schemas} ON nspoid = pronamespace
    WHERE NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype IN ('e', 'i'))`),
  ofDatabase(`SELECT 'type', nspname || '.' || typname, ${describeRightsOf('typ', 'T')} FROM pg_type t JOIN ${schemas} ON nspoid = typnamespace
    WHERE typtype IN ('d', 'e', 'r') AND ${isOutsideExtensions('pg_type', 't.oid')}`),
  ofDatabase(`SELECT 'default privileges', pg_get_userbyid(defaclrole) || ' ' || defaclobjtype::text || coalesce(' ' || nspname, ''),
    ${describeRights('defaclacl', 'defaclrole')} FROM pg_default_acl LEFT JOIN ${schemas} ON nspoid = defaclnamespace
    WHERE defaclnamespace = 0 OR nspoid IS NOT NULL`),
  ofDatabase(`SELECT 'large objects', ${describeRights('lomacl', 'lomowner')}, count(*) || ', OIDs add up to ' || sum(m.oid::bigint)
    FROM pg_largeobject_metadata m GROUP BY 2`),
  onlyIf(
    'v10',
    ofDatabase(`SELECT 'policy', path || ': ' || polname, '' FROM ${relations} JOIN pg_policy ON polrelid = reloid`) +
      ofDatabase(`SELECT 'publication', pubname, puballtables FROM pg_publication`),
  ),
].join('');

/** Returns the expression for a checksum of many values, in any order. */
const sumChecksums = (bytes: string): string =>
  `coalesce(sum(('x' || encode(substr(sha256(${bytes}), 1, 8), 'hex'))::bit(64)::bigint), 0)`;

// The hash of an enum depends on OIDs, so a restore puts the rows of such a table into other partitions. These rows are
// counted together.
const hashedTables = `SELECT partrelid FROM pg_partitioned_table JOIN pg_opclass o ON o.oid = ANY (partclass::oid[])
  WHERE partstrat = 'h' AND opcintype = 'anyenum'::regtype`;

// A restore computes generated columns again, and can change the order of inherited columns.
const rowBytes = `(SELECT 'textsend(ROW(' || coalesce(string_agg('t.' || quote_ident(attname), ',' ORDER BY attname), '') || ')::text)'
  FROM pg_attribute WHERE attrelid = reloid AND attnum > 0 AND NOT attisdropped AND attgenerated = '')`;

/** A standby has no rows of unlogged tables. */
const isReadable = "(relpersistence <> 'u' OR NOT pg_is_in_recovery())";

/**
 * Returns the script that prints one line for each relation that meets the condition. `value` is an expression for the
 * text of an aggregate. With `\gexec`, psql sends the generated queries to the server unparsed, so a name cannot inject
 * a command of psql. Each query is a transaction of its own, and so holds few locks.
 */
const readEach = (kind: string, value: string, condition: string): string =>
  `SELECT format('COPY (SELECT %L::text, %L::text, %L::text, %s FROM %s %s t) TO STDOUT', 'must', ${kind}, path || ${inDatabase}, ${value},
  CASE relkind WHEN 'p' THEN '' ELSE 'ONLY' END, reloid::regclass) FROM ${relations} WHERE ${condition} AND ${isReadable} ORDER BY path COLLATE "C" \\gexec\n`;

const rowsKind = "CASE relpersistence WHEN 'u' THEN 'unlogged rows' ELSE 'rows' END";
const countAndChecksum = `replace($$count(*) || ' checksum ' || ${sumChecksums('BYTES')}$$, 'BYTES', ${rowBytes})`;
const isCountedTable = `(relkind = 'r' OR reloid IN (${hashedTables}))
  AND reloid NOT IN (SELECT relid FROM (${hashedTables}) hashed, pg_partition_tree(partrelid) WHERE level > 0)`;

// Reads each large object in pieces of one megabyte, so that holes count as zeros.
const largeObjectsSql = `SELECT 'content', 'large objects', ${sumChecksums('oidsend(loid) || int4send(piece) || lo_get(loid, piece * 1048576::bigint, 1048576)')}
  FROM (SELECT loid, generate_series(0, (max(pageno::bigint * current_setting('block_size')::integer / 4 + length(data) - 1) / 1048576)::integer) AS piece
    FROM pg_largeobject WHERE length(data) > 0 GROUP BY loid) pieces`;

/**
 * What the script prints about the rows of the current database. Before version 12, the text of a number can have other
 * digits.
 */
export const rowsSql =
  onlyIf('counts', readEach("'sequence'", "'ROW(last_value, is_called)'", "relkind = 'S'")) +
  onlyIf(
    'hashes',
    readEach(rowsKind, countAndChecksum, isCountedTable) + ofDatabase(largeObjectsSql),
    onlyIf(
      'counts',
      onlyIf(
        'v12',
        readEach(rowsKind, "'count(*)'", isCountedTable),
        readEach(rowsKind, "'count(*)'", "relkind = 'r'"),
      ),
    ),
  );

/** The `may` lines about the server. Any role can read them. */
export const serverRemarksSql = [
  remarkOfServer(`SELECT 'prepared transaction', gid || ' in ' || database, '' FROM pg_prepared_xacts`),
  remarkOfServer(`SELECT 'invalid database', datname, '' FROM pg_database WHERE datconnlimit = -2`),
  remarkOfServer(`SELECT 'tablespace', spcname, '' FROM pg_tablespace WHERE oid >= 16384`),
  remarkOfServer(
    `SELECT 'read-only', scope, '' FROM ${settings} WHERE setting ~* '^default_transaction_read_only=(on|t|y|1)' AND scope !~ '^role '`,
  ),
  onlyIf('v94', remarkOfServer(`SELECT 'slot', slot_name, '' FROM pg_replication_slots`)),
  onlyIf(
    'v10',
    remarkOfServer(
      `SELECT 'subscription', subname || ' in ' || datname, '' FROM pg_subscription JOIN ${databases} ON datoid = subdbid WHERE subenabled`,
    ) +
      onlyIf(
        'super',
        remarkOfServer(`SELECT 'subscription position', subname || ' in ' || datname, '' FROM pg_subscription s
        JOIN ${databases} ON datoid = subdbid JOIN pg_replication_origin_status ON external_id = 'pg_' || s.oid WHERE remote_lsn > '0/0'`),
      ),
  ),
].join('');

/** The `may` lines about the current database. Any role can read them. */
export const databaseRemarksSql = [
  remarkOfDatabase(`SELECT 'extension version', extname || ' ' || extversion, '' FROM pg_extension`),
  remarkOfDatabase(
    `SELECT 'missing extension', extname, '' FROM pg_extension WHERE extname NOT IN (SELECT name FROM pg_available_extensions)`,
  ),
  remarkOfDatabase(`SELECT 'invalid index', path, '' FROM ${indexes} WHERE NOT indisvalid`),
  remarkOfDatabase(`SELECT 'unlogged table', path, '' FROM ${relations}
    WHERE CASE WHEN relkind = 'r' AND relpersistence = 'u' THEN pg_relation_size(reloid) > 0 END`),
  remarkOfDatabase(
    `SELECT 'filled view', path, '' FROM ${relations} WHERE relkind = 'm' AND row_to_json(relations)::text LIKE '%"relispopulated":true%'`,
  ),
  onlyIf('v12', '', remarkOfDatabase(`SELECT 'row OIDs', path, '' FROM ${relations} WHERE relhasoids`)),
  onlyIf(
    'v10',
    remarkOfDatabase(
      `SELECT 'idle publication', pubname, '' FROM pg_publication WHERE current_setting('wal_level') <> 'logical'`,
    ),
  ),
].join('');
