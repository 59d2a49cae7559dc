// Prevents PostgreSQL's programs from sending a password by a forbidden method. Since version 16, libpq has the option
// `require_auth` for this purpose. A program with an older libpq connects through a relay: a local proxy that checks
// the server's authentication requests (docs/decisions/0020).
import { basename, join } from 'node:path';
import { readTextIfSmall } from '../../../host/files/bounded-read.ts';
import { OperationalError, type Argv, type Result } from '../../../host/processes/exec.ts';
import { isPrivateFile, replaceFile } from '../../../host/files/disk.ts';
import type { User } from '../../../host/identity.ts';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { limits } from '../../../limits.ts';
import { formatAuthRefusal, requireAuthByMethod, type PasswordMethod } from '../authentication.ts';
import type { Conninfo } from '../conninfo.ts';
import { findPassword } from '../passfile.ts';
import { findIgnoredPassfile, selectPassfile } from './ignored-passfile.ts';
import { openRelay, type Relay, type UpstreamServer } from './relay.ts';
import { formatServiceFiles } from './service-text.ts';

/**
 * Adds `require_auth` to connection parameters, unless the parameters contain it already. Only libpq 16 and later
 * accept this parameter.
 * https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNECT-REQUIRE-AUTH
 */
export function addRequireAuth(conninfo: Conninfo, passwords: PasswordMethod): Conninfo {
  const requirement = requireAuthByMethod[passwords];
  return requirement === undefined || 'require_auth' in conninfo
    ? conninfo
    : { ...conninfo, require_auth: requirement };
}

type AuthRestrictionOptions = {
  /** A directory that `user` owns, for the service files and the sockets of the relays. */
  readonly folder: string;
  readonly user: User;
  readonly passwords: PasswordMethod;
  readonly services: Readonly<Record<string, Conninfo>>;
};

type RunProgram = (argv: Argv, serviceFile: string) => Promise<Result>;

export type AuthRestrictedRunner = {
  readonly run: (argv: Argv, run: RunProgram) => Promise<Result>;
  readonly close: () => void;
};

/**
 * Writes a libpq service file, and returns a runner whose programs use that file and refuse weak authentication
 * methods. If a program's libpq is older than 16, the program connects through relays. The relays start when the first
 * such program needs them.
 */
export function createAuthRestrictedRunner(options: AuthRestrictionOptions): AuthRestrictedRunner {
  const { folder, passwords, services } = options;
  const file = join(folder, 'services');
  writeServiceFile(
    file,
    options,
    mapServices(services, (pairs) => addRequireAuth(pairs, passwords)),
  );
  let relayed: Promise<RelayedServices> | undefined;
  const close = (): void =>
    void relayed?.then(
      ({ relays }) => relays.forEach((relay) => relay.close()),
      () => undefined,
    );
  return {
    close,
    run: async (argv, run) => {
      const first = relayed === undefined ? await run(argv, file) : undefined;
      if (first !== undefined && !hasRejectedRequireAuth(first))
        return expectPassword(expectPermittedMethod(first, options), options);
      relayed ??= openRelays(options);
      const { file: other, relays } = await relayed;
      const result = await run(argv, other);
      const refusal = relays.map((one) => one.refusal()).find((why) => why !== undefined);
      if (refusal !== undefined) throw new OperationalError(refusal);
      return expectPassword(result, options);
    },
  };
}

/**
 * Throws if a program lacked a password because its password file is ignored. The program's own error names no file, or
 * /dev/null.
 */
function expectPassword(result: Result, { services, user }: AuthRestrictionOptions): Result {
  const failed = result.code === 0 ? [] : Object.values(services);
  const [ignored] = failed.flatMap((pairs) => findIgnoredPassfile(pairs, user, result.stderr) ?? []);
  if (ignored === undefined) return result;
  throw new OperationalError([ignored.says, ignored.repair ?? []].flat().join('. To repair: '));
}

/**
 * Returns true if the program's libpq is older than 16. That libpq reads the service file before it connects, and
 * rejects `require_auth` as an unknown option (fe-connect.c, parseServiceFile). The message is in English, because the
 * program runs in the C locale.
 */
const hasRejectedRequireAuth = ({ code, stderr }: Result): boolean =>
  code !== 0 && stderr.includes('syntax error in service file');

/**
 * Throws if libpq has refused an authentication method that `require_auth` forbids.
 * https://github.com/postgres/postgres/blob/REL_16_STABLE/src/interfaces/libpq/fe-auth.c, check_expected_areq
 */
function expectPermittedMethod(result: Result, { services, passwords }: AuthRestrictionOptions): Result {
  const [, what] = /authentication method requirement "[^"\n]*" failed: ([^\n]{1,120})/.exec(result.stderr) ?? [];
  if (result.code === 0 || what === undefined) return result;
  const where = Object.values(services)[0] ?? {};
  throw new OperationalError(
    formatAuthRefusal(
      `${selectAddress(where)} port ${selectPort(where)}`,
      `asks for the password (${what}); none was sent`,
      passwords,
    ),
  );
}

/** The running relays, and the libpq service file whose entries point to them. */
type RelayedServices = { readonly file: string; readonly relays: readonly Relay[] };

/**
 * Starts a relay for each libpq service whose password needs protection, and writes a second service file that points
 * to the relays.
 */
async function openRelays(options: AuthRestrictionOptions): Promise<RelayedServices> {
  const { folder, user, passwords, services } = options;
  const relays: Relay[] = [];
  const changed = new Map<string, Conninfo>();
  for (const [index, [name, pairs]] of Object.entries(services).entries()) {
    const password = asServiceUser(user, () => findServicePassword(pairs, user));
    if (password === undefined || passwords === 'password' || isServerVerified(pairs, user)) {
      // No relay is needed: there is no password to steal, every method is permitted, or the server is verified. If no
      // password was found, passfile=/dev/null ensures that libpq cannot find one in a password file, and send it
      // without a relay's check.
      changed.set(name, password === undefined ? { ...pairs, passfile: '/dev/null' } : pairs);
      continue;
    }
    const port = String(index + 1);
    const path = join(folder, `.s.PGSQL.${port}`);
    relays.push(await openRelay({ path, user, passwords, to: asServiceUser(user, () => buildUpstream(pairs, user)) }));
    changed.set(name, { ...removeDirectConnectionParameters(pairs), host: folder, port, password });
  }
  const file = join(folder, 'relayed');
  writeServiceFile(file, options, Object.fromEntries(changed));
  return { file, relays };
}

function mapServices(
  services: AuthRestrictionOptions['services'],
  change: (pairs: Conninfo) => Conninfo,
): AuthRestrictionOptions['services'] {
  return Object.fromEntries(Object.entries(services).map(([name, pairs]) => [name, change(pairs)] as const));
}

function writeServiceFile(
  file: string,
  { user }: AuthRestrictionOptions,
  services: AuthRestrictionOptions['services'],
): void {
  for (const [path, text] of formatServiceFiles(file, services))
    asServiceUser(user, () => replaceFile(path, text, { ...user, mode: 0o600 }));
}

const selectAddress = ({ host = 'localhost', hostaddr = host }: Conninfo): string => hostaddr;
const selectPort = ({ port = '5432' }: Conninfo): string => port;

/**
 * Returns the password that libpq would use: from the connection parameters, from their `passfile`, or from ~/.pgpass.
 */
function findServicePassword(pairs: Conninfo, user: User): string | undefined {
  const { password = '' } = pairs;
  if (password !== '') return password;
  const file = selectPassfile(pairs, user.home);
  const text = isPrivateFile(file, user.uid) ? readOptionalFile(file) : undefined;
  return text === undefined ? undefined : findPassword(text, buildPasswordQuery(pairs, user));
}

function buildPasswordQuery(
  { user: role, dbname, ...pairs }: Conninfo,
  user: User,
): Parameters<typeof findPassword>[1] {
  const name = role ?? user.name;
  return { host: pairs['host'] ?? selectAddress(pairs), port: selectPort(pairs), database: dbname ?? name, user: name };
}

/** Returns true if the server must prove its identity (by its certificate or channel binding), or is on this host. */
function isServerVerified(pairs: Conninfo, user: User): boolean {
  const { sslmode = 'prefer', channel_binding: binding, host = '' } = pairs;
  if (['verify-ca', 'verify-full'].includes(sslmode) || binding === 'require' || host.startsWith('/')) return true;
  return (
    sslmode === 'require' &&
    asServiceUser(user, () => readOptionalFile(pairs['sslrootcert'] ?? buildLibpqFilePath(user, 'root.crt'))) !==
      undefined
  );
}

/** Returns the address and the TLS options with which a relay connects to the real server. */
function buildUpstream(pairs: Conninfo, user: User): UpstreamServer {
  const { sslmode = 'prefer' } = pairs;
  const cert = readOptionalFile(pairs['sslcert'] ?? buildLibpqFilePath(user, 'postgresql.crt'));
  const key = readOptionalFile(pairs['sslkey'] ?? buildLibpqFilePath(user, 'postgresql.key'));
  return {
    host: selectAddress(pairs),
    port: Number(selectPort(pairs)),
    tls: sslmode === 'disable' ? 'never' : sslmode === 'require' ? 'required' : 'possible',
    identity: cert === undefined || key === undefined ? {} : { cert, key },
  };
}

const buildLibpqFilePath = (user: User, name: string): string => join(user.home, '.postgresql', name);

function readOptionalFile(file: string): string | undefined {
  return readTextIfSmall(file, limits.credentialFile.max);
}

const directConnectionParameters = [
  'host',
  'hostaddr',
  'port',
  'passfile',
  'sslmode',
  'sslcert',
  'sslkey',
  'sslrootcert',
  'sslcrl',
  'channel_binding',
  'gssencmode',
];

/** Removes the address, TLS and passfile parameters, because the program connects only to the relay's Unix socket. */
function removeDirectConnectionParameters(pairs: Conninfo): Conninfo {
  return Object.fromEntries(Object.entries(pairs).filter(([name]) => !directConnectionParameters.includes(name)));
}

/**
 * The memory limit of psql in bytes. psql holds the whole result in memory, and a server may send a column of 1 GB.
 * https://man7.org/linux/man-pages/man1/prlimit.1.html
 */
const maxPsqlMemoryBytes = 512 * 1024 * 1024;

export function addPsqlMemoryLimit(argv: Argv): Argv {
  return basename(argv[0]) === 'psql' ? ['prlimit', `--as=${String(maxPsqlMemoryBytes)}`, ...argv] : argv;
}
