// Finds this site's running PostgreSQL by its postmaster.pid: the process, the socket and the port.
import { readText } from '../../lib/host/files/disk.ts';
import { findProcess, isServerProcess, readProcessState } from '../../lib/host/processes/processes.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { parsePidFile, type PidFile } from '../../lib/postgres/server/pidfile.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import type { Site } from '../config/site.ts';
import { calculateLoginTimeoutMs, calculateQueryTimeoutMs } from '../lease/timing.ts';

/** Returns the content of postmaster.pid; undefined if no postmaster runs on this data directory. */
export function readLivePidFile({ spec, user }: Pick<Site, 'spec' | 'user'>): PidFile | undefined {
  const { data } = spec.postgres;
  const file = parsePidFile(asServiceUser(user, () => readText(`${data}/postmaster.pid`)) ?? '');
  const server = { data, uid: user.uid, programs: spec.postgres.programs };
  return file !== undefined && isServerProcess(file.pid, server) ? file : undefined;
}

function isStoppedBySignal(file: PidFile | undefined): boolean {
  const postmaster = file && findProcess(file.pid);
  return postmaster !== undefined && readProcessState(postmaster) === 'T';
}

/** Returns how to connect to this site's PostgreSQL; undefined if it has no socket yet. */
export function buildLocalConnectionTarget(
  { spec, user }: Pick<Site, 'spec' | 'user'>,
  file: PidFile | undefined,
): ConnectionTarget | undefined {
  const { socketDirectory: host, port } = file ?? {};
  if (host === undefined || port === undefined) return undefined;
  return {
    host,
    port,
    user: user.name,
    database: 'postgres',
    as: user,
    owner: true,
    // A server that is only slow must keep its lease, so it gets more time than one that a signal has stopped.
    timeoutMs: isStoppedBySignal(file) ? calculateQueryTimeoutMs(spec) : calculateLoginTimeoutMs(spec),
  };
}
