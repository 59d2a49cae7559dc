// Tells errors that keep one role out of a working server (a lockout) from errors of a damaged server. The SQLSTATE is
// not enough: a missing library and a missing data file have the same one. An error also names its place in
// PostgreSQL's source, in every language.
// https://www.postgresql.org/docs/current/protocol-error-fields.html
import { getOwn } from '../../own-property.ts';

/** What keeps a role from using a server. */
export type LockoutCause = 'pg_hba.conf' | 'password' | 'role' | 'database' | 'privilege' | 'settings' | 'socket';

/**
 * The fields of an error that a server has sent. `file` and `routine`: where in its source the server has raised the
 * error.
 */
export type ServerError = Readonly<{ code: string; message: string; detail?: string; file?: string; routine?: string }>;

/**
 * The source files that load libraries, apply settings and check logins. That code reads no data, whatever the SQLSTATE
 * of its errors.
 */
const sessionSourcePattern = /^(dfmgr|guc|hba|auth(-\w+)?)\.c$/;
const dataPathPattern = /\b(base|global|pg_[a-z]+)\/\w/;
/** The classes for insufficient resources, system errors and internal errors. */
const failureClassPattern = /^(53|58|XX)/;

const causesBySqlState: Readonly<Record<string, LockoutCause>> = {
  '28000': 'pg_hba.conf', // invalid_authorization_specification
  '28P01': 'password', // invalid_password
  '3D000': 'database', // invalid_catalog_name
  '42501': 'privilege', // insufficient_privilege
};

const causesByRoutine: Readonly<Record<string, LockoutCause>> = {
  InitializeSessionUserId: 'role',
  CheckMyDatabase: 'database',
  InitPostgres: 'database',
  ClientAuthentication: 'pg_hba.conf',
};

/**
 * Returns what keeps the role out; undefined if the error may come from damaged data, or from a failure of the host.
 */
export function findLockoutCause(error: ServerError): LockoutCause | undefined {
  if (mayAffectAllClients(error)) return undefined;
  return getOwn(causesByRoutine, error.routine ?? '') ?? getOwn(causesBySqlState, error.code) ?? 'settings';
}

function mayAffectAllClients({ code, message, detail = '', file = '' }: ServerError): boolean {
  if (sessionSourcePattern.test(file)) return false;
  return failureClassPattern.test(code) || dataPathPattern.test(`${message} ${detail}`);
}

/**
 * The messages with which the package pg gives up a login, and what they mean. These messages have no code, and are
 * always in English.
 */
const unanswerableRequests: readonly (readonly [RegExp, string])[] = [
  [/^SASL: .* client password must be /, 'the server asks for a password, and none is configured'],
  [
    /^SASL: Only mechanism|Unknown authenticationOk message type [79]$/,
    'the server asks for an authentication method that cfha does not support',
  ],
];

/**
 * Returns the meaning of an error about an authentication request that the client cannot answer; undefined for any
 * other error.
 */
export function describeUnanswerableRequest(message: string): string | undefined {
  return unanswerableRequests.find(([pattern]) => pattern.test(message))?.[1];
}
