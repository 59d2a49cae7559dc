// Defines the session settings on which query results depend. The startup packet sends these settings as `options`,
// which needs no extra round trip. The settings override postgresql.conf, `alter role` and `alter database`.
// https://www.postgresql.org/docs/current/protocol-message-formats.html (StartupMessage),
// libpq-connect.html#LIBPQ-CONNECT-OPTIONS

export type SessionSettings = Readonly<Record<string, string | undefined>>;

/**
 * The settings of every session. A server refuses a session with an unknown or forbidden setting. So the list has only
 * settings that any role may set in PostgreSQL 12 and later. With an empty search path, unqualified names and operators
 * resolve only to pg_catalog.
 */
export const fixedSettings: SessionSettings = {
  search_path: '',
  role: 'none',
  default_transaction_isolation: 'read committed', // a standby refuses serializable
  default_transaction_read_only: 'off',
  default_transaction_deferrable: 'off',
  lock_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  row_security: 'on',
  client_encoding: 'UTF8',
  datestyle: 'ISO,YMD',
  intervalstyle: 'postgres',
  extra_float_digits: '1',
  bytea_output: 'hex',
  standard_conforming_strings: 'on',
  local_preload_libraries: '',
  jit: 'off',
};

/**
 * Returns the settings that disable the timeouts which only newer servers know; none if the major version is unknown.
 */
export function disableNewerTimeouts(major = 0): SessionSettings {
  return { ...(major >= 14 && { idle_session_timeout: '0' }), ...(major >= 17 && { transaction_timeout: '0' }) };
}

/**
 * The language of error messages. Only a superuser may set lc_messages (PGC_SUSET), and the server refuses the session
 * of any other role that sets it. A session works without this setting, because no decision depends on the text of a
 * message.
 */
export const messageLanguage: SessionSettings = { lc_messages: 'C' };

/** Returns the value of `options` or PGOPTIONS, with blanks and backslashes escaped (`pg_split_opts` in postinit.c). */
export function formatSessionOptions(settings: SessionSettings): string {
  return Object.entries(settings)
    .flatMap(([name, value]) => (value === undefined ? [] : `-c ${name}=${escapeBlanks(value)}`))
    .join(' ');
}

function escapeBlanks(value: string): string {
  return value.replaceAll(/[\\\s]/g, (sign) => `\\${sign}`);
}

/**
 * Returns the argument `PGOPTIONS=…` of env(1), for a psql that connects to the local server as a superuser. `settings`
 * override `fixedSettings`. For a setting that is undefined, the server's own value applies.
 */
export function formatPgOptionsAssignment(settings: SessionSettings = {}): string {
  return `PGOPTIONS=${formatSessionOptions({ ...fixedSettings, statement_timeout: '0', ...messageLanguage, ...settings })}`;
}

/**
 * Adds `fixedSettings` to the `options` of connection parameters. The added settings come after existing `options`, and
 * so override them.
 */
export function addFixedSettings<T extends Readonly<Record<string, string>>>(conninfo: T): T & { options: string } {
  const own = formatSessionOptions({ ...fixedSettings, statement_timeout: '0' });
  const before = conninfo['options'];
  return { ...conninfo, options: before === undefined ? own : `${before} ${own}` };
}
