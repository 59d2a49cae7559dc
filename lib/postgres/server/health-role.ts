// Defines the database role of the HTTP health endpoint, `cfha serve`. The role may read statistics, list the files
// that wait for the archiver, and make a test write. An attacker with this role can do nothing else.
// https://www.postgresql.org/docs/current/predefined-roles.html
export const healthRole = 'cfha_health';
export const healthDatabase = 'postgres';

/**
 * The line for this role in pg_hba.conf. The role can connect only from this host, as the system user of the same name.
 */
export const healthHbaLine = `local ${healthDatabase} ${healthRole} peer`;

/** The SQL function that makes the test write: it commits an empty logical decoding message. */
export const testWriteFunction = `${healthRole}.prove_write()`;

const functionOwner = 'cfha_health_owner';
const noPrivileges = 'NOSUPERUSER NOCREATEDB NOCREATEROLE NOREPLICATION NOBYPASSRLS PASSWORD NULL';

const formatCreateRoleIfMissing = (name: string): string =>
  `  IF NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolname = '${name}') THEN CREATE ROLE ${name}; END IF;`;

/**
 * The SQL that creates or corrects the role and its function. The function is SECURITY DEFINER, and its owner has no
 * privileges and cannot log in. So calling the function grants no more than the privileges that every role has
 * (PUBLIC). cfha_health is not a superuser, so it cannot use the reserved connection slots.
 */
export const healthRoleSql = `DO $do$ BEGIN
${formatCreateRoleIfMissing(healthRole)}
${formatCreateRoleIfMissing(functionOwner)}
END $do$;
ALTER ROLE ${healthRole} LOGIN ${noPrivileges} CONNECTION LIMIT 10;
ALTER ROLE ${functionOwner} NOLOGIN ${noPrivileges};
GRANT pg_read_all_stats TO ${healthRole};
GRANT EXECUTE ON FUNCTION pg_catalog.pg_ls_archive_statusdir() TO ${healthRole};
CREATE SCHEMA IF NOT EXISTS ${healthRole};
ALTER SCHEMA ${healthRole} OWNER TO CURRENT_USER;
REVOKE ALL ON SCHEMA ${healthRole} FROM PUBLIC;
GRANT USAGE ON SCHEMA ${healthRole} TO ${healthRole};
CREATE OR REPLACE FUNCTION ${testWriteFunction} RETURNS pg_catalog.pg_lsn LANGUAGE sql VOLATILE SECURITY DEFINER SET search_path = ''
  AS $body$ SELECT pg_catalog.pg_logical_emit_message(true, 'cfha', '') $body$;
ALTER FUNCTION ${testWriteFunction} OWNER TO ${functionOwner};
REVOKE ALL ON FUNCTION ${testWriteFunction} FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ${testWriteFunction} TO ${healthRole};
`;
