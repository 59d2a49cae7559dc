// Executes the steps that a site's rules have returned. After a failed step the remaining steps are skipped, and
// `cfha sites watch` decides again at its next check.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import { grantTicketArgv } from '../../lib/pacemaker/cib/site-role.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { closeGate, openGate } from '../gate/gate.ts';
import { permitExtensions } from '../gate/permit.ts';
import { renewLease, acquireLease, releaseLease } from '../lease/lease.ts';
import { buildLocalConnectionTarget, readLivePidFile } from './local-server.ts';
import type { LogLine, Step } from '../rules/facts.ts';
import type { Site } from '../config/site.ts';
import { isRegion } from '../config/site-hosts.ts';
import { promoteRegion, runClusterProgram, startRegion, stopRegion } from '../region/cluster.ts';
import { expectProgramOutput } from './programs.ts';
import { promoteServer } from './promotion.ts';
import { waitForRecovery } from './recovery.ts';
import { killServer, requireNoOrphans, stopServer } from './server-stop.ts';
import { removeFuturePreparedFiles } from '../../lib/postgres/recovery/prepared-files.ts';
import { pauseSummarizerBeforeStart } from './summarizer.ts';
import { setStartAtBoot } from '../start-at-boot.ts';
import { saveState } from './saved-state.ts';
import { resetClientConnections } from '../gate/clients.ts';
import { recordPromotion } from './promotion-record.ts';

/** Time limit for a start of PostgreSQL, in seconds. The time of a recovery does not count. */
const serverTimeoutSeconds = 600;

/** Takes one step. Returns false if the remaining steps must be skipped. */
export async function takeStep(step: Step, site: Site): Promise<boolean> {
  switch (step.do) {
    case 'make gate':
      await closeGate(site, 'it is created again');
      return true;
    case 'close gate':
      await closeGate(site, step.because);
      return true;
    case 'kill server':
      killServer(site);
      return true;
    case 'open gate':
      return openGate(site);
    case 'end sessions':
      await endSessions(site);
      return true;
    case 'renew lease':
      return renewLeaseAndOpenGate(step.epoch, site);
    case 'acquire lease':
      return acquireEpoch(step.epoch, site);
    case 'release lease':
      await releaseLease(site, step.epoch);
      return true;
    case 'save state':
      saveState(step.state);
      return true;
    case 'wait':
      await sleep(step.ms);
      return true;
    default:
      if (step.do === 'promote') recordPromotion(site, step.loss);
      await (isRegion(site.spec[site.site]) ? takeRegionStep(step, site) : takeServerStep(step, site));
      return true;
  }
}

/** The steps that differ between a single server and a region. */
type DatabaseStep = Extract<
  Step,
  { do: 'promote' | 'grant ticket' | 'start server' | 'stop server' | 'start at boot' }
>;

async function takeServerStep(step: DatabaseStep, site: Site): Promise<void> {
  const unit = `${site.spec.postgres.service}.service`;
  if (step.do === 'promote')
    await promoteServer(site, () => stopServer(site, unit).then(() => startServer(site, unit)));
  else if (step.do === 'start server') await startServer(site, unit);
  else if (step.do === 'stop server') await stopServer(site, unit);
  else if (step.do === 'start at boot') await setStartAtBoot(site, step.enabled);
}

/**
 * Takes a step through Pacemaker. `start at boot` does nothing, because a restarted cluster promotes no node until
 * `cfha sites watch` grants the Pacemaker ticket.
 */
async function takeRegionStep(step: DatabaseStep, site: Site): Promise<void> {
  if (step.do === 'promote') await promoteRegion(site);
  else if (step.do === 'grant ticket') await runClusterProgram(site, grantTicketArgv);
  else if (step.do === 'start server') await startRegion(site);
  else if (step.do === 'stop server') await stopRegion(site);
}

/**
 * Renews this site's time-limited right to accept clients, and opens PostgreSQL's port for that time. Returns whether
 * both succeeded.
 */
async function renewLeaseAndOpenGate(epoch: number, site: Site): Promise<boolean> {
  const untilMs = await renewLease(site, epoch);
  permitExtensions(epoch);
  if (untilMs !== undefined) return openGate(site, untilMs);
  const because: LogLine = [
    'WARNING',
    'Neither the other site nor a majority of the witnesses renews the lease: trying again. Clients stay only until it ends',
  ];
  site.log(because);
  return false;
}

/**
 * Asks the voters to make this site the primary, with `epoch` as the number of its turn. Returns whether they agree.
 */
async function acquireEpoch(epoch: number, site: Site): Promise<boolean> {
  const isAcquired = await acquireLease(site, epoch);
  if (!isAcquired)
    site.log(['WARNING', `Epoch ${epoch} (a turn as the primary) was not granted to this site: trying again`]);
  return isAcquired;
}

async function tidyPreparedFiles({ spec, user, exec, log }: Site): Promise<void> {
  const { programs, data } = spec.postgres;
  const failure = await removeFuturePreparedFiles({ pgctl: `${programs}/pg_ctl`, data, user, exec });
  if (failure !== undefined) log(['WARNING', `The check of pg_twophase has failed: ${failure}`]);
}

const startWaitSeconds = 10;

/** The job of systemd outlives a `systemctl start` that has timed out, and the next call waits for the same job. */
async function startServer(site: Site, unit: string): Promise<void> {
  const argv: Argv = ['systemctl', 'start', unit];
  await requireNoOrphans(site);
  await pauseSummarizerBeforeStart(site);
  await tidyPreparedFiles(site);
  for (let seconds = 0; seconds < serverTimeoutSeconds; seconds += startWaitSeconds) {
    const result = await site.exec({ argv, timeoutMs: startWaitSeconds * 1000 });
    if (result.failure !== 'timed out') expectProgramOutput(argv, result);
    // Some units, such as Debian's, can report success before the recovery ends.
    if (readLivePidFile(site)?.status === 'starting') await waitForStart(site);
    if (result.code === 0) return;
  }
  throw new OperationalError(`${argv.join(' ')}: timed out`);
}

async function waitForStart(site: Site): Promise<void> {
  const hasStarted = () => Promise.resolve(['ready', 'standby'].includes(readLivePidFile(site)?.status ?? ''));
  const cause = await waitForRecovery(site, hasStarted);
  if (cause !== undefined) throw new OperationalError(`The database has not started: ${cause}`);
}

/** A shutdown would wait until each logical consumer has confirmed all changes. */
const endSessionsSql = `select count(pg_terminate_backend(pid)) from pg_stat_activity
 where (backend_type = 'client backend' or pid in (select active_pid from pg_replication_slots where slot_type = 'logical'))
 and pid <> pg_backend_pid() and client_addr is not null`;

/**
 * Resets all client connections and terminates their backends. Otherwise running queries would continue in PostgreSQL.
 */
async function endSessions(site: Site): Promise<void> {
  await resetClientConnections(site);
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (target === undefined) return;
  await query(target, (rows) => (rows.length === 0 ? endSessionsSql : undefined));
}

/**
 * Without a lease, only the last look at the other site justifies an open gate. That site may return during a long
 * promotion.
 */
const maxDecisionAgeMs = 60_000;
/** The other site may commit while this program is held up, which outdates the possible loss. */
const maxEvidenceAgeMs = 10_000;

/** Takes the steps in order. If a step fails, skips the remaining steps and returns false. */
export async function takeSteps(steps: readonly Step[], site: Site, readClockMs = monotonicMs): Promise<boolean> {
  const decidedMs = readClockMs();
  for (const step of steps) {
    if (step.do === 'open gate' && readClockMs() - decidedMs > maxDecisionAgeMs)
      throw new OperationalError('The gate stays closed until the next check has looked at the other site again');
    if (step.do === 'acquire lease' && readClockMs() - decidedMs > maxEvidenceAgeMs)
      throw new OperationalError('No epoch is requested until the next check has looked at the other site again');
    if (!(await takeStep(step, site))) return false;
  }
  return true;
}
