// Builds the connection parameters for the PostgreSQL server of this node.
import { join } from 'node:path';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { isPrivateFile } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { limits } from '../../lib/limits.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import type { PidFile } from '../../lib/postgres/server/pidfile.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { disableNewerTimeouts } from '../../lib/postgres/client/session-settings.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';

/**
 * Returns the parameters of the agent's connection to the local server. The values are those with which the pgsql agent
 * would call psql. `passfile`: the text of the password file, if the caller has read it already.
 */
export function buildAgentConnectionTarget(
  context: ActionContext,
  pidFile: PidFile | undefined,
  passfile?: string,
): ConnectionTarget {
  const p = context.call.parameters;
  const user = p.monitor_user === '' ? p.pgdba : p.monitor_user;
  return {
    host: selectHost(p) ?? pidFile?.socketDirectory ?? '/var/run/postgresql',
    port: p.pgport,
    user,
    password: findServerPassword(user, context, passfile),
    passwords: p.password_auth,
    prefersTls: true,
    ...selectDatabases(p),
    as: context.user,
    owner: user === p.pgdba,
    settings: disableNewerTimeouts(context.call.serverMajor),
    // One query gets at most half of the remaining time, so that a second query is possible.
    timeoutMs: Math.max(500, Math.min(10_000, timeLeftMs(context) / 2)),
  };
}

/**
 * Selects the database to connect to, and avoids template databases, because CREATE DATABASE locks its template. With
 * synchronous replication, the lock lasts until a standby has confirmed the commit. A session in the template would
 * wait, or make CREATE DATABASE fail. So the agent connects to a template database only if the server refuses a session
 * in `postgres`.
 */
function selectDatabases({
  pgdb,
}: ActionContext['call']['parameters']): Pick<ConnectionTarget, 'database' | 'otherDatabase'> {
  return templateDatabases.includes(pgdb) ? { database: 'postgres', otherDatabase: pgdb } : { database: pgdb };
}

const templateDatabases = ['template0', 'template1'];

/**
 * Returns the password of a database user. For monitor_user, the parameter monitor_password takes precedence. Otherwise
 * the password comes from the file that the parameter passfile names, by default the service user's ~/.pgpass.
 */
export function findServerPassword(user: string, context: ActionContext, passfile?: string): string | undefined {
  const p = context.call.parameters;
  if (user === p.monitor_user && p.monitor_password !== '') return p.monitor_password;
  const text = passfile ?? asServiceUser(context.user, () => readPassfile(context));
  const { database, otherDatabase = database } = selectDatabases(p);
  const found = [database, otherDatabase].flatMap((name) =>
    listPassfileHosts(p).flatMap(
      (host) => findPassword(text, { host, port: `${p.pgport}`, database: name, user }) ?? [],
    ),
  );
  return found[0];
}

/**
 * Returns the text of the password file, or an empty string if the file cannot be read. Like libpq, the function
 * ignores a ~/.pgpass that other users may read.
 */
export function readPassfile({ call: { parameters: p }, user }: Pick<ActionContext, 'call' | 'user'>): string {
  const file = p.passfile === '' ? join(user.home, '.pgpass') : p.passfile;
  return p.passfile === '' && !isPrivateFile(file, user.uid)
    ? ''
    : (readTextIfSmall(file, limits.credentialFile.max) ?? '');
}

type HostParameters = Pick<ActionContext['call']['parameters'], 'pghost' | 'socketdir'>;

/** Returns the host name or socket directory that the parameters set; undefined for the default socket. */
function selectHost({ pghost, socketdir }: HostParameters): string | undefined {
  return [pghost, socketdir].find((value) => value !== '');
}

/**
 * Returns the host names by which libpq finds this server in a password file. The default socket matches `localhost`,
 * any other socket matches its directory and `localhost`, and TCP matches the host name.
 */
function listPassfileHosts(where: HostParameters): readonly string[] {
  const host = selectHost(where);
  if (host === undefined) return ['localhost'];
  return host.startsWith('/') ? [host, 'localhost'] : [host];
}
