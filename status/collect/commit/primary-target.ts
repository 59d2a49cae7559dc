// Builds a session from a standby's node to the primary, with the login that a rewind uses: repuser, in the database
// postgres. Unlike the agent's psql, such a session needs no file on the data disk, and can be abandoned at any time.
import type { User } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { parseConninfo, type Conninfo } from '../../../lib/postgres/client/conninfo.ts';
import { findPassword } from '../../../lib/postgres/client/passfile.ts';
import type { ConnectionTarget } from '../../../lib/postgres/client/session.ts';
import type { ParameterValues } from '../../../meta/parameters.ts';

/** Reads a file with the rights of the service user; undefined if there is none. */
type ReadFile = (file: string) => Promise<string | undefined>;

/** Throws `OperationalError` if the session would be less protected than primary_conninfo_opt demands. */
export function buildPrimaryTarget(p: ParameterValues, as: User, read: ReadFile): Promise<ConnectionTarget> {
  return buildTarget(p, { as, read }, ['postgres', 'replication']);
}

/** Like `buildPrimaryTarget`, with only the password that libpq finds for a replication login. */
export function buildReplicationTarget(p: ParameterValues, as: User, read: ReadFile): Promise<ConnectionTarget> {
  return buildTarget(p, { as, read }, ['replication']);
}

async function buildTarget(
  p: ParameterValues,
  { as, read }: { readonly as: User; readonly read: ReadFile },
  databases: readonly string[],
): Promise<ConnectionTarget> {
  const options = parseConninfo(p.primary_conninfo_opt);
  const { host = p.master_ip, port = String(p.pgport), user = p.repuser, passfile = `${as.home}/.pgpass` } = options;
  const passwords = (await read(p.passfile || passfile)) ?? '';
  const [password] = databases.flatMap((database) => findPassword(passwords, { host, port, database, user }) ?? []);
  return {
    host,
    port: Number(port),
    user,
    as,
    database: 'postgres',
    timeoutMs: 2000,
    maxBytes: 64 * 1024,
    password: options['password'] ?? password,
    passwords: p.password_auth,
    ...(await selectTls(options, as, read)),
  };
}

async function selectTls(
  options: Conninfo,
  { home }: User,
  read: ReadFile,
): Promise<Pick<ConnectionTarget, 'ca' | 'prefersTls' | 'requiresTlsOfAnyHost'>> {
  const { sslmode = 'prefer', sslrootcert = `${home}/.postgresql/root.crt` } = options;
  const unsupported = ['channel_binding', 'gssencmode'].find((name) => getOwn(options, name) === 'require');
  if (unsupported !== undefined)
    throw new OperationalError(`cfha's own sessions do not support ${unsupported}=require`);
  if (['disable', 'allow', 'prefer'].includes(sslmode)) return { prefersTls: sslmode !== 'disable' };
  const ca = await read(sslrootcert);
  // As in libpq, `require` verifies the issuer only if there is a root certificate.
  if (ca === undefined && sslmode !== 'require')
    throw new OperationalError(`with sslmode=${sslmode}, cfha's own sessions need ${sslrootcert}`);
  return { ca, requiresTlsOfAnyHost: ['require', 'verify-ca'].includes(sslmode) };
}
