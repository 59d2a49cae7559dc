// Runs cfha serve, the HTTP endpoint for load balancers.
import type { Server } from 'node:http';
import { Server as TlsServer } from 'node:tls';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readStatusRecord } from '../../lib/pacemaker/status-record.ts';
import { isMissing } from '../../lib/host/files/disk.ts';
import { becomeUser, findUser, getOwnIdentity } from '../../lib/host/identity.ts';
import { waitForStopSignal } from '../../lib/host/processes/signals.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { parseAllowedNetworks } from './connection-budget.ts';
import { healthRole } from '../../lib/postgres/server/health-role.ts';
import { createHealthServer } from './server.ts';
import { statusUnitFile, statusUnitName } from './systemd-unit.ts';
import { readOwnSiteRecord } from './site-recorder.ts';
import { createServerChecker } from './watch.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { findInvalidTlsOption, readTlsIdentity, watchTlsFiles, type TlsFiles, type TlsIdentity } from './tls-files.ts';

export type ServeOptions = TlsFiles & {
  /** The address to listen on. If it is empty, the endpoint listens on all addresses of the host. */
  readonly address: string;
  readonly port: number;
  readonly socket: string;
  readonly serverPort: number;
  /** The system user and the role; empty for the unprivileged cfha_health. */
  readonly user: string;
  readonly database: string;
  /** The networks whose requests are answered, separated by commas; empty to answer every address, but only the health paths. */
  readonly allow: string;
};

/**
 * The time limits for checking PostgreSQL, in ms. With these limits every request is answered within a second, even if
 * PostgreSQL hangs.
 */
const serverCheckTimings = { limitMs: 700, freshMs: 150, testWriteValidMs: 5000 };

const isPort = (value: number): boolean => Number.isInteger(value) && value > 0 && value < 65536;

/** Returns the first invalid option and its expected value; undefined if all are valid. */
export function findInvalidOption({ port, serverPort, allow, socket, ...files }: ServeOptions): string | undefined {
  if (!isPort(port)) return '--port must be a whole number from 1 to 65535';
  if (!isPort(serverPort)) return '--server-port must be a whole number from 1 to 65535';
  if (allow !== '' && parseAllowedNetworks(allow) === undefined)
    return '--allow must be a list of networks and addresses, such as 10.0.0.0/24,fd00::5';
  return socket.startsWith('/') ? findInvalidTlsOption(files) : '--socket must be an absolute path';
}

/**
 * Answers requests until a signal ends the process. `isGateOpen` returns false while the packet filter of a site blocks
 * clients. Exit code 0: ended by a signal; 1: the port cannot be opened; 2: the user or a certificate is invalid.
 */
export async function serveCommand(options: ServeOptions, isGateOpen: () => boolean, output: Output): Promise<number> {
  const name = options.user || healthRole;
  const user = await findUser(name, createSpawnExec());
  if (user === undefined || !becomeUser(user)) {
    output.err(
      `cfha serve: ${user === undefined ? `the user ${name} does not exist on this host` : `run cfha serve as root or as ${name}`}\n`,
    );
    return 2;
  }
  const tls = readTlsIdentity(options);
  if ('problem' in tls) return printTlsProblem(tls.problem, name, output);
  return serveUntilStopped({ ...options, user: name }, { isGateOpen, tls }, output);
}

export function printTlsProblem(problem: string, user: string, { err }: Output): 2 {
  err(`cfha serve: ${problem}. Specify PEM files that the user ${user} can read\n`);
  return 2;
}

type EndpointDependencies = { readonly isGateOpen: () => boolean; readonly tls: { readonly identity?: TlsIdentity } };

async function serveUntilStopped(
  options: ServeOptions,
  { isGateOpen, tls }: EndpointDependencies,
  output: Output,
): Promise<number> {
  const { socket: host, serverPort: port, allow } = options;
  const target = buildConnectionTarget(options.user, getOwnIdentity(), options);
  const watched = createServerChecker({
    target,
    gate: () => Promise.resolve(isGateOpen()),
    record: () => readStatusRecord(monotonicMs()) ?? buildMissingRecordProblem(),
    siteRecord: readOwnSiteRecord,
    ...serverCheckTimings,
  });
  const server = createHealthServer(watched.find, allow === '' ? undefined : parseAllowedNetworks(allow), tls.identity);
  if (server instanceof TlsServer)
    watchTlsFiles(options, tls, (read) => {
      if ('problem' in read) output.err(`cfha serve: ${read.problem}. The former certificate stays in use\n`);
      else server.setSecureContext({ ...read.identity });
    });
  const failed = await listenOnPort(server, options);
  if (failed !== undefined) {
    output.err(`cfha serve: cannot listen on ${options.address || 'any address'}, port ${options.port}: ${failed}\n`);
    return 1;
  }
  output.out(
    `cfha serve: listening on ${options.address || 'all addresses'}, port ${options.port}, checking PostgreSQL at ${host} port ${port}\n`,
  );
  await waitForStopSignal();
  server.close();
  server.closeAllConnections();
  watched.end();
  return 0;
}

/**
 * Returns a problem for a host on which cfha-status.service is installed, but has written no status file. Returns
 * undefined on a host without that unit. The endpoint treats a host without the unit as a host without Pacemaker, and
 * reports no cluster problem there.
 */
function buildMissingRecordProblem() {
  return isMissing(statusUnitFile)
    ? undefined
    : { at: 0, problem: `${statusUnitName} has written no status since the boot` };
}

type UserAndGroupIds = { readonly uid: number; readonly gid: number };

export function buildConnectionTarget(
  user: string,
  as: UserAndGroupIds,
  { socket: host, serverPort: port, database }: ServeOptions,
) {
  return { host, port, database, user, as, owner: user !== healthRole, application: 'cfha serve' };
}

/** Starts to listen. Returns the error message if the port cannot be opened; otherwise undefined. */
function listenOnPort(server: Server, { address, port }: ServeOptions): Promise<string | undefined> {
  return new Promise((resolve) => {
    server.once('error', (error) => resolve(error.message));
    server.listen({ ...(address === '' ? {} : { host: address }), port }, () => resolve(undefined));
  });
}
