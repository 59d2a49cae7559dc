// Classifies failed sessions by SQLSTATE and errno, because the messages of a server can be in any language.
// https://www.postgresql.org/docs/current/errcodes-appendix.html
import { cleanLine } from '../../host/foreign-text.ts';
import { getOwn } from '../../own-property.ts';
import { describeUnanswerableRequest, findLockoutCause, type LockoutCause, type ServerError } from './lockout.ts';
import { InvalidServerDataError, ForbiddenAuthMethodError } from './socket/guarded-socket.ts';
import { HeldBackError } from './socket/unanswered.ts';

/**
 * Why a session failed. `absent`: no server listens. `starting`: the server refuses connections while it starts,
 * recovers or shuts down; postmaster.pid shows which of these three applies. `full`: the server has no free connection
 * slot. `hung`: the server accepts connections and does not answer. `insecure`: the server requested a password by a
 * forbidden method, and received none. `refused`: the login was rejected, or the database does not exist. `failed`: any
 * other error.
 */
export type SessionFailure = {
  readonly kind: 'absent' | 'starting' | 'full' | 'hung' | 'refused' | 'insecure' | 'failed';
  readonly message: string;
  /** Set if the server works, and keeps only this session out. */
  readonly lockout?: LockoutCause;
};

/** True if the server works, but gives this client no session. */
export const isKeptOut = ({ kind, lockout }: SessionFailure): boolean => kind === 'full' || lockout !== undefined;

/** Returns the SQLSTATE of an error that the server has sent; undefined for any other error. */
export function readSqlState(error: unknown): string | undefined {
  const code = readErrorCode(error);
  // Only a server's error has a severity (DatabaseError of pg-protocol).
  return error instanceof Error && 'severity' in error && /^[0-9A-Z]{5}$/.test(code) ? code : undefined;
}

/** The SQLSTATE codes that indicate damage: data_corrupted, index_corrupted, io_error and undefined_file. */
const damageSqlStates: readonly unknown[] = ['XX001', 'XX002', '58030', '58P01'];

export const indicatesDamage = (error: unknown): boolean => damageSqlStates.includes(readSqlState(error));

export function describeSessionFailure(error: unknown): SessionFailure {
  const message = cleanLine(error instanceof Error ? error.message : String(error));
  const request = describeUnanswerableRequest(message);
  if (request !== undefined) return { kind: 'refused', message: request, lockout: 'pg_hba.conf' };
  const kind = classifySessionError(error);
  const lockout = findLockout(kind, error);
  return { kind, message, ...(lockout && { lockout }) };
}

function findLockout(kind: SessionFailure['kind'], error: unknown): LockoutCause | undefined {
  if (kind === 'insecure') return 'pg_hba.conf';
  const isFinal = kind === 'refused' || kind === 'failed';
  return isFinal && readSqlState(error) !== undefined ? findLockoutCause(error as ServerError) : undefined;
}

function readErrorCode(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

const kindsBySqlState: Readonly<Record<string, SessionFailure['kind']>> = {
  '57P03': 'starting', // cannot_connect_now
  // Transient errors count as `hung`: a lack of resources, a restart after a crash, or a session ended by an
  // administrator or a timeout.
  '53000': 'hung', // insufficient_resources
  '53200': 'hung', // out_of_memory
  '55P03': 'hung', // lock_not_available
  '57014': 'hung', // query_canceled
  '57P01': 'hung', // admin_shutdown
  '57P02': 'hung', // crash_shutdown
  '57P05': 'hung', // idle_session_timeout
  '25P03': 'hung', // idle_in_transaction_session_timeout
  '25P04': 'hung', // transaction_timeout
  '40001': 'hung', // serialization_failure: a conflict with recovery
  '53300': 'full', // too_many_connections
  '3D000': 'refused', // invalid_catalog_name
  '28000': 'refused', // invalid_authorization_specification
  '28P01': 'refused', // invalid_password
};

const kindsByErrno: Readonly<Record<string, SessionFailure['kind']>> = {
  ENOENT: 'absent',
  ECONNREFUSED: 'absent',
  ETIMEDOUT: 'hung',
  EAGAIN: 'hung', // the backlog is full
  ECONNRESET: 'hung',
  EPIPE: 'hung',
};

/** True if a statement was sent, and its time limit has passed without an answer. */
export const isQueryTimeout = (error: unknown): boolean =>
  error instanceof Error && readSqlState(error) === undefined && error.message === 'Query read timeout';

/**
 * Error messages of the package pg (lib/client.js, lib/connection.js), which have no code and are always in English.
 */
const hungSessionMessages = [
  'timeout expired',
  'Query read timeout',
  'Connection terminated unexpectedly',
  'Connection terminated',
];

function classifySessionError(error: unknown): SessionFailure['kind'] {
  const state = readSqlState(error);
  if (state !== undefined) return getOwn(kindsBySqlState, state) ?? 'failed';
  if (error instanceof ForbiddenAuthMethodError) return 'insecure';
  if (error instanceof InvalidServerDataError) return 'failed';
  const errno = getOwn(kindsByErrno, readErrorCode(error));
  return errno ?? (isUnanswered(error) ? 'hung' : 'failed');
}

const isUnanswered = (error: unknown): boolean =>
  error instanceof HeldBackError || (error instanceof Error && hungSessionMessages.includes(error.message));

/** Returns true for a data exception, and for a syntax error other than a missing privilege. */
export const isInvalidExpression = (error: unknown): boolean => /^(22|42(?!501))/.test(readSqlState(error) ?? '');

/** Neither libpq nor node-postgres has a code for a server that has `ssl` off. */
export const isWithoutTls = (message: string): boolean => message.includes('server does not support SSL');
