// Opens sessions to the global database and to the regions, with passwords from the password file that the feed file
// names.
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { findUser, getOwnIdentity } from '../../lib/host/identity.ts';
import { requireCa } from '../../lib/host/network/named-ca.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { describeSessionFailure, isWithoutTls } from '../../lib/postgres/client/failure.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import {
  openSession,
  translateSslMode,
  type ConnectionTarget,
  type Session,
} from '../../lib/postgres/client/session.ts';
import type { ServerSpec } from '../file/schema.ts';
import { selectSslMode } from '../rules/desired/tls.ts';

const defaultTimeoutMs = 30_000;
const connectTimeoutMs = 5000;

/**
 * If the host that runs cfha loses power, the server ends the session within a minute, and so frees its locks for the
 * next repair.
 */
const lostClientSettings = {
  tcp_keepalives_idle: '20',
  tcp_keepalives_interval: '5',
  tcp_keepalives_count: '6',
  tcp_user_timeout: '50000',
};

/** Everything that cfha needs to open a session on one server. */
export type Login = {
  readonly server: ServerSpec;
  readonly passwords: string;
  /** Names the server in error messages, such as `region 10`. */
  readonly label: string;
  /** The role that logs in; by default `server.user`. */
  readonly user?: string;
  /** The time limit of each statement. */
  readonly timeoutMs?: number;
  /** The size limit of one query result, in bytes. */
  readonly maxBytes?: number;
};

/** Returns a role’s password for a server; undefined if the password file has none. */
export function findServerPassword(
  passwords: string,
  { host, port, database }: ServerSpec,
  user: string,
): string | undefined {
  // For a connection to a Unix socket, libpq searches the password file for the host `localhost`.
  const hosts = host.startsWith('/') ? [host, 'localhost'] : [host];
  return hosts.map((name) => findPassword(passwords, { host: name, port: String(port), database, user })).find(Boolean);
}

function buildProtection(
  server: ServerSpec,
): Pick<ConnectionTarget, 'ca' | 'prefersTls' | 'requiresTlsOfAnyHost' | 'passwords'> {
  const { ca, password_auth: passwords = 'scram-sha-256' } = server;
  return {
    passwords,
    ca: ca === undefined ? undefined : requireCa(ca, readSmallFile(ca)),
    ...translateSslMode(selectSslMode(server)),
  };
}

function describeFailure(error: unknown): string {
  const { message } = describeSessionFailure(error);
  const isForOtherHost = error instanceof Error && 'code' in error && error.code === 'ERR_TLS_CERT_ALTNAME_INVALID';
  if (isWithoutTls(message)) return `${message}. Turn ssl on there, or write sslmode: disable for it in the feed file`;
  return isForOtherHost ? `${message}. If ca is the server’s own certificate, set sslmode: verify-ca` : message;
}

async function buildConnectionTarget({
  server,
  passwords,
  user = server.user,
  timeoutMs = defaultTimeoutMs,
  maxBytes,
}: Login): Promise<ConnectionTarget> {
  const { host, port, database } = server;
  const local = host.startsWith('/') ? await findUser(user, createSpawnExec()) : undefined;
  return {
    host,
    port,
    database,
    user,
    timeoutMs,
    maxBytes,
    connectMs: connectTimeoutMs,
    keepsAlive: true,
    settings: lostClientSettings,
    application: 'cfha feed',
    password: findServerPassword(passwords, server, user),
    ...buildProtection(server),
    // Peer authentication needs the operating system user that has the same name as the role.
    as: local ?? getOwnIdentity(),
  };
}

/**
 * Opens a session, runs `work`, and closes the session. Throws `OperationalError` with the server's name if the
 * connection or a statement fails.
 */
export async function withSession<T>(login: Login, work: (session: Session) => Promise<T>): Promise<T> {
  let session: Session | undefined;
  try {
    session = await openSession(await buildConnectionTarget(login));
    return await work(session);
  } catch (error) {
    if (error instanceof OperationalError) throw error;
    const { host, port } = login.server;
    throw new OperationalError(`${login.label} (${host} port ${port}): ${describeFailure(error)}`);
  } finally {
    session?.end();
  }
}
