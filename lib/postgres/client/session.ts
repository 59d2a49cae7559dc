// Opens every SQL session of this project (eslint.config.js forbids any other way). Each session has fixed settings and
// converts only a fixed list of column types. Each answer has a time limit and a size limit (docs/decisions/0017). The
// package pg is loaded at the first connection, so that an agent action without a query does not load it. In the built
// agent, Node's startup snapshot already contains pg.
import type pg from 'pg';
import type { Client } from 'pg';
import { withEffectiveUser } from '../../host/identity.ts';
import { requireCa } from '../../host/network/named-ca.ts';
import { limits } from '../../limits.ts';
import type { PasswordMethod } from './authentication.ts';
import { describeSessionFailure, isQueryTimeout, readSqlState, type SessionFailure } from './failure.ts';
import { formatSessionOptions, messageLanguage, fixedSettings, type SessionSettings } from './session-settings.ts';
import { GuardedSocket } from './socket/guarded-socket.ts';
import { abandon, requireTurn } from './socket/unanswered.ts';
import { dependsOnEncoding, formatStoredNameSql, logInWithStoredName } from './stored-name.ts';

export type ConnectionTarget = {
  /** A host name, an address, or the directory of a Unix socket. */
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly database: string;
  /** The bytes of `database` in the catalog. `openSession` looks them up if it needs them. */
  readonly storedName?: Buffer;
  /** The database to use if the server refuses a session in `database`. */
  readonly otherDatabase?: string | undefined;
  readonly password?: string | undefined;
  /** The weakest permitted authentication method; by default SCRAM. */
  readonly passwords?: PasswordMethod;
  /**
   * The certificate of the CA. If it is set, the session is encrypted, and the server must have a certificate for
   * `host`. Default: no TLS.
   */
  readonly ca?: string | undefined;
  /**
   * If true and `ca` is not set, a session over TCP tries TLS first and accepts any certificate, as libpq's
   * `sslmode=prefer` does.
   */
  readonly prefersTls?: boolean;
  /**
   * If true, the session is encrypted, and the certificate may be for any host: libpq's `verify-ca` with `ca`, and
   * `require` without.
   */
  readonly requiresTlsOfAnyHost?: boolean;
  /** The application_name of the session. */
  readonly application?: string;
  /** The operating system user that opens the connection. Peer authentication checks this user. */
  readonly as: { readonly uid: number; readonly gid: number };
  /** The time limit of each query, and of connecting unless `connectMs` is set. */
  readonly timeoutMs: number;
  readonly connectMs?: number;
  /** The time limit for the server's first byte. A login takes many more round trips than that. */
  readonly firstByteMs?: number;
  /**
   * True for sessions with long queries: if the server loses its power, TCP keepalives end the query after 15 seconds.
   */
  readonly keepsAlive?: boolean;
  /**
   * Settings that override `fixedSettings`. For a setting that is undefined, the server's own value applies.
   * `'of the server'`: the session sets only statement_timeout, for a query that an administrator has written.
   * `'none'`: for the console of PgBouncer, which refuses every setting.
   */
  readonly settings?: SessionSettings | 'of the server' | 'none';
  /**
   * True if the role is expected to be a superuser. The session then sets lc_messages, which only a superuser may do.
   */
  readonly owner?: boolean;
  /** The size limit of one answer in bytes. */
  readonly maxBytes?: number | undefined;
  /** Called after a login, successful or not, in which the server has sent anything. */
  readonly onAnswer?: () => void;
  /** Called for each notification on a channel of LISTEN. */
  readonly onNotification?: () => void;
  /** Called with the SQLSTATE of each notice or warning. */
  readonly onNotice?: (state: string) => void;
  /** Closes the connection, also during the login. */
  readonly signal?: AbortSignal;
  /**
   * Set for a session that takes replication commands instead of SQL. The data of such a command are discarded.
   * `database`: the session logs in by the rules of its database, as a logical consumer does.
   */
  readonly replication?: { readonly onWarning: (message: string) => void } | 'database';
};

export type Row = Readonly<Record<string, unknown>>;
export type QueryResult = { readonly rows: readonly Row[] } | { readonly failure: SessionFailure };

/** Receives the rows of all earlier statements, and returns the next SQL statement; undefined if there is none. */
export type NextStatementSelector = (answers: readonly (readonly Row[])[]) => string | undefined;

export type Session = {
  /** Runs SQL and returns the rows of the last statement. */
  readonly query: (sql: string, values?: readonly unknown[]) => Promise<readonly Row[]>;
  /** Ends the session without waiting. */
  readonly end: () => void;
  /**
   * Closes the connection without a word to the server. After a statement without an answer, both leave it to
   * `abandon`.
   */
  readonly destroy: () => void;
};

let loadedPg: typeof pg | undefined;

/** Opens a session. If the server ends the session, the current query fails and the callback `broken` runs. */
export async function openSession(
  target: ConnectionTarget,
  broken: (session: Session) => void = () => undefined,
): Promise<Session> {
  loadedPg ??= (await import('pg')).default;
  for (let at = target; ;) {
    try {
      return await connectWithTlsFallback(loadedPg, at, broken);
    } catch (error) {
      const state = readSqlState(error);
      const next = (await addStoredName(at, state)) ?? findFallbackTarget(at, state);
      if (next === undefined) throw error;
      at = next;
    }
  }
}

/**
 * Returns undefined unless the server knows the database under other bytes. If the lookup fails, the login's error
 * stands.
 */
async function addStoredName(target: ConnectionTarget, state = ''): Promise<ConnectionTarget | undefined> {
  if (state !== '3D000' || target.storedName !== undefined || !dependsOnEncoding(target.database)) return undefined;
  const lookup = { ...target, database: 'postgres', otherDatabase: undefined, settings: {} };
  const answers = await query(lookup, ({ length }) => [formatStoredNameSql(target.database)][length]);
  const [name] = answers.flatMap((answer) => ('rows' in answer ? answer.rows : [])).map((row) => row['name']);
  return typeof name === 'string' ? { ...target, storedName: Buffer.from(name, 'hex') } : undefined;
}

/**
 * The SQLSTATEs after which a connection to another database may succeed. The codes mean: no such database, a database
 * that allows no connections, no entry in pg_hba.conf, a missing privilege.
 */
const otherDatabaseSqlStates = ['3D000', '55000', '28000', '42501'];

/** Returns the next connection parameters to try after a refused session; undefined if none are left. */
function findFallbackTarget(target: ConnectionTarget, state = ''): ConnectionTarget | undefined {
  // A role that is not a superuser may not set lc_messages (42501, insufficient_privilege), so the next attempt omits
  // that setting.
  if (state === '42501' && target.owner === true) return { ...target, owner: false };
  const { otherDatabase: database, storedName: _, ...rest } = target;
  return database !== undefined && otherDatabaseSqlStates.includes(state) ? { ...rest, database } : undefined;
}

function buildStartupOptions({ settings = {}, owner, timeoutMs }: ConnectionTarget): string {
  if (settings === 'none') return '';
  const limit = { statement_timeout: `${Math.ceil(timeoutMs)}` };
  if (settings === 'of the server') return formatSessionOptions(limit);
  return formatSessionOptions({ ...fixedSettings, ...limit, ...(owner === true ? messageLanguage : {}), ...settings });
}

/** Translates libpq's `sslmode` for a session without a CA. */
export function translateSslMode(sslmode: string): Pick<ConnectionTarget, 'prefersTls' | 'requiresTlsOfAnyHost'> {
  return { prefersTls: sslmode === 'prefer', requiresTlsOfAnyHost: sslmode === 'require' || sslmode === 'verify-ca' };
}

/** Returns true if the session tries TLS without requiring it, like `sslmode=prefer`. */
const triesTls = ({ prefersTls, ca, host }: ConnectionTarget): boolean =>
  prefersTls === true && ca === undefined && !host.startsWith('/');

/**
 * Connects to the server. If TLS is only preferred, and the server or its pg_hba.conf refuses TLS, connects again in
 * clear text.
 */
async function connectWithTlsFallback(
  library: typeof pg,
  target: ConnectionTarget,
  broken: (session: Session) => void,
): Promise<Session> {
  try {
    return await connectClient(library, target, broken);
  } catch (error) {
    const state = readSqlState(error);
    const isTlsRefused = state === undefined ? describeSessionFailure(error).kind === 'failed' : state === '28000';
    if (!triesTls(target) || !isTlsRefused) throw error;
    return connectClient(library, { ...target, prefersTls: false }, broken);
  }
}

function selectTls(target: ConnectionTarget): NonNullable<pg.ClientConfig['ssl']> {
  if (target.ca !== undefined) requireCa(`of ${target.host}`, { text: target.ca });
  if (target.requiresTlsOfAnyHost === true)
    return target.ca === undefined
      ? { rejectUnauthorized: false }
      : { ca: target.ca, checkServerIdentity: () => undefined };
  if (target.ca !== undefined) return { ca: target.ca, host: target.host };
  return triesTls(target) && { rejectUnauthorized: false };
}

async function connectClient(
  library: typeof pg,
  target: ConnectionTarget,
  broken: (session: Session) => void,
): Promise<Session> {
  requireTurn(target, target.onAnswer);
  const socket = new GuardedSocket({
    maxBytes: target.maxBytes ?? limits.queryResult.max,
    passwords: target.passwords ?? 'scram-sha-256',
    where: `${target.host} port ${target.port}`,
  });
  const client: Client = new library.Client({
    host: target.host,
    port: target.port,
    user: target.user,
    database: target.database,
    // With an empty password, pg reads PGPASSWORD and then ~/.pgpass.
    password: target.password ?? '',
    application_name: target.application ?? 'cfpgsql',
    keepAlive: target.keepsAlive === true,
    keepAliveInitialDelayMillis: 5000,
    query_timeout: target.timeoutMs,
    options: buildStartupOptions(target),
    types: { getTypeParser: selectColumnReader },
    stream: () => socket,
    ssl: selectTls(target),
    ...(target.replication && { replication: target.replication === 'database' ? 'database' : 'true' }),
  });
  client.on('notice', ({ message = '', code = '' }) => {
    if (typeof target.replication === 'object') target.replication.onWarning(message);
    target.onNotice?.(code);
  });
  client.on('notification', () => target.onNotification?.());
  logInWithStoredName(client.connection, target.storedName);
  closeOnAbort(target, socket);
  closeIfSilent(target, socket);
  client.connection.once('sslconnect', () => socket.guardDecrypted(client.connection.stream));
  const session = buildSession(target, client, socket);
  client.on('error', () => broken(session));
  client.on('end', () => broken(session));
  await logIn(target, client, socket).finally(() => reportAnswer(target, socket));
  return session;
}

/** pg's own time limit would close the connection. The message is that of pg. */
function logIn(target: ConnectionTarget, client: Client, socket: GuardedSocket): Promise<void> {
  const { connectMs = target.timeoutMs } = target;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => {
      abandon(target, socket);
      reject(new Error('timeout expired'));
    };
    const timer = connectMs > 0 ? setTimeout(giveUp, connectMs).unref() : undefined;
    withEffectiveUser(target.as, () =>
      client.connect((error: Error | null) => {
        clearTimeout(timer);
        if (error === null) return resolve();
        socket.destroy();
        reject(error);
      }),
    );
  });
}

function closeOnAbort({ signal }: ConnectionTarget, socket: GuardedSocket): void {
  if (signal === undefined) return;
  signal.throwIfAborted();
  const close = (): void => void socket.destroy();
  signal.addEventListener('abort', close);
  socket.once('close', () => signal.removeEventListener('abort', close));
}

function closeIfSilent({ firstByteMs }: ConnectionTarget, socket: GuardedSocket): void {
  if (firstByteMs === undefined) return;
  // The message is that of pg's own time limit.
  setTimeout(() => socket.bytesRead > 0 || socket.destroy(new Error('timeout expired')), firstByteMs).unref();
}

function reportAnswer({ onAnswer }: ConnectionTarget, socket: GuardedSocket): void {
  if (socket.bytesRead > 0) onAnswer?.();
}

function buildSession(target: ConnectionTarget, client: Client, socket: GuardedSocket): Session {
  let overdue: string | undefined;
  client.connection.on('readyForQuery', () => (overdue = undefined));
  const leave = (close: () => void) => (): void =>
    overdue === undefined ? close() : abandon({ ...target, sql: overdue }, socket);
  return {
    query: async (sql, values) => {
      requireTurn({ ...target, sql });
      socket.resetByteCount();
      try {
        return selectLastRows(await (values === undefined ? client.query(sql) : client.query(sql, [...values])));
      } catch (error) {
        if (isQueryTimeout(error)) overdue ??= sql;
        throw error;
      }
    },
    // The call does not wait, because a server that hangs would never answer.
    end: leave(() => void client.end().catch(() => undefined)),
    destroy: leave(() => void socket.destroy()),
  };
}

/** Returns the rows of the last statement. For SQL with several statements, pg returns an array of results. */
function selectLastRows(result: unknown): readonly Row[] {
  const last: unknown = Array.isArray(result) ? result.at(-1) : result;
  return (last as { readonly rows: readonly Row[] }).rows;
}

type ColumnReader = (text: string) => unknown;
const asText: ColumnReader = (text) => text;
const asNumber: ColumnReader = (text) => Number(text);

/**
 * The functions that convert a column, by pg_type.oid. All other types remain text, because an untrusted server could
 * declare any value as a date or an array, which pg would then parse.
 */
const columnReaders: Readonly<Record<number, ColumnReader>> = {
  16: (text) => text === 't', // bool
  21: asNumber, // int2
  23: asNumber, // int4
  26: asNumber, // oid
  700: asNumber, // float4
  701: asNumber, // float8
};

function selectColumnReader(type: number): ColumnReader {
  return columnReaders[type] ?? asText;
}

/**
 * Runs several statements in one session, one after the other. Returns the rows of each; the last result may be a
 * failure.
 */
export async function query(target: ConnectionTarget, plan: NextStatementSelector): Promise<readonly QueryResult[]> {
  const rows: (readonly Row[])[] = [];
  let session: Session | undefined;
  let failure: SessionFailure | undefined;
  try {
    session = await openSession(target);
    for (let sql = plan(rows); sql !== undefined; sql = plan(rows)) rows.push(await session.query(sql));
  } catch (error) {
    failure = describeSessionFailure(error);
  }
  session?.end();
  return [...rows.map((answer) => ({ rows: answer })), ...(failure === undefined ? [] : [{ failure }])];
}
