// Stops the PostgreSQL of a single server. A stop may take any time, as long as it advances.
import { monotonicMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readProcessActivity } from '../../lib/host/processes/activity.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import {
  listDescendants,
  listServerProcesses,
  readCommandLine,
  readTransferredBytes,
  sendSignal,
  type Process,
  type ServerIdentity,
} from '../../lib/host/processes/processes.ts';
import { listOrphans } from '../../lib/postgres/server/children.ts';
import { findPostmaster, killOrphans, shutDown } from '../../lib/postgres/server/shutdown.ts';
import type { Site } from '../config/site.ts';
import { hasServerUnitFailed } from '../repair/own-condition.ts';
import { beginStopTrack, trackStop, type WorkerSample } from '../rules/serving/stop.ts';
import { expectProgramOutput, runProgram } from './programs.ts';
import { findStartRole } from './site-facts.ts';

const sampleMs = 5000;
/** A primary waits up to wal_sender_timeout for a silent standby. */
const maxStallMs = { standby: 30_000, primary: 90_000 };
/** The limit for a stop that no signal ends, as with storage that hangs. */
const giveUpMs = 600_000;

const identifyServer = ({ spec, user }: Site): ServerIdentity => ({ ...spec.postgres, uid: user.uid });

/** Refused clients keep the postmaster and the logger busy. */
export function sampleWorkers(postmaster: Process): readonly WorkerSample[] {
  return listDescendants(postmaster)
    .filter((one) => !/: logger\b/.test(readCommandLine(one)))
    .map((one) => ({ ...readProcessActivity(one), transferredBytes: readTransferredBytes(one.pid) }));
}

/** The job of systemd outlives a `systemctl stop` that has timed out, and the next call waits for the same job. */
export async function stopServer(site: Site, unit: string): Promise<void> {
  const argv: Argv = ['systemctl', 'stop', unit];
  const supervise = createStopSupervisor(site);
  await killSiteOrphans(site);
  let result = await site.exec({ argv, timeoutMs: sampleMs });
  while (result.failure === 'timed out' && (await supervise())) result = await site.exec({ argv, timeoutMs: sampleMs });
  expectProgramOutput(argv, result);
  await requireNoOrphans(site);
  // The watch restarts only a server whose unit has failed.
  if (await hasServerUnitFailed(site)) await runProgram(site, ['systemctl', 'reset-failed', unit], 20);
}

/** Returns a function that ends a stalled stop by an immediate shutdown, and tells whether to wait longer. */
function createStopSupervisor(site: Site): () => Promise<boolean> {
  const server = identifyServer(site);
  const startMs = monotonicMs();
  let track = beginStopTrack(startMs);
  return async () => {
    const postmaster = findPostmaster(server, undefined);
    if (postmaster === undefined) await killSiteOrphans(site);
    const nowMs = monotonicMs();
    track = trackStop(track, postmaster === undefined ? [] : sampleWorkers(postmaster), nowMs);
    const stalledMs = nowMs - track.busyAtMs;
    if (track.advancedAtMs === nowMs)
      site.log(['INFO', `The stop advances, after ${Math.round((nowMs - startMs) / 1000)} s`]);
    // The role is read from the data directory, which must not be touched while its storage hangs.
    if (postmaster !== undefined && stalledMs > 0 && stalledMs >= selectMaxStallMs(site)) {
      site.log([
        'WARNING',
        `The stop has not advanced for ${Math.round(stalledMs / 1000)} s: shutting down immediately`,
      ]);
      await shutDown(postmaster, server, { fastMs: 0, killMs: 10_000 });
    }
    return nowMs - track.advancedAtMs < giveUpMs;
  };
}

function selectMaxStallMs({ spec, user }: Site): number {
  return asServiceUser(user, () => findStartRole(spec.postgres.data)) === 'standby'
    ? maxStallMs.standby
    : maxStallMs.primary;
}

/**
 * Kills what has outlived the postmaster, and returns whether all of it has ended. cfha's own unit does that too. A
 * distribution's unit only sends SIGTERM, and neither fails nor starts again for up to an hour while such a process
 * runs.
 */
export async function killSiteOrphans(site: Site, timeoutMs = 1000): Promise<boolean> {
  const server = identifyServer(site);
  if (listOrphans(server).length === 0) return true;
  site.log(['WARNING', 'Killing the processes of the local database that have outlived its postmaster']);
  return killOrphans(server, timeoutMs);
}

/** An orphan may still write to the data directory, so nothing may start on it, rewind it or replace it. */
export async function requireNoOrphans(site: Site): Promise<void> {
  if (!(await killSiteOrphans(site, maxStallMs.standby)))
    throw new OperationalError('A killed process of the local database does not end: check its storage');
}

export function killServer(site: Site): void {
  for (const one of listServerProcesses(identifyServer(site))) sendSignal(one, 'SIGKILL');
}
