// Executes the steps that a site's rules have returned. After a failed step the remaining steps are skipped, and `cfha sites watch` decides
// again at its next check. The gate is the packet filter that opens or closes PostgreSQL's port to clients.
import { monotonicMs } from '../../lib/host/clock.ts';
import { asUserArgv } from '../../lib/host/identity.ts';
import { grantTicketArgv } from '../../lib/pacemaker/cib/site-role.ts';
import { switchFirstSegment } from '../../lib/postgres/server/archiver.ts';
import { promoteServerArgv } from '../../lib/postgres/server/ctl.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { closeGate, resetClientConnections, createGate, openGate } from '../gate/gate.ts';
import { renewLease, acquireLease, releaseLease } from '../lease/lease.ts';
import { buildLocalConnectionTarget, readLivePidFile } from './local-server.ts';
import type { LogLine, Step } from '../rules/facts.ts';
import type { Site } from '../config/site.ts';
import { isRegion } from '../config/site-hosts.ts';
import { promoteRegion, runClusterProgram, startRegion, stopRegion } from '../region/cluster.ts';
import { runProgram } from './programs.ts';
import { saveState } from './saved-state.ts';

/** Time limit for a start or a stop of PostgreSQL, in seconds. A start may replay much WAL, and a stop may write many pages. */
const serverTimeoutSeconds = 600;

/** Takes one step. Returns false if the remaining steps must be skipped. */
export async function takeStep(step: Step, site: Site): Promise<boolean> {
  switch (step.do) {
    case 'make gate':
      await createGate(site);
      return true;
    case 'close gate':
      await closeGate(site);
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
      await new Promise((resolve) => setTimeout(resolve, step.ms));
      return true;
    default:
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
  const systemctl = (...words: string[]) => runProgram(site, ['systemctl', ...words, unit], serverTimeoutSeconds);
  if (step.do === 'promote') await promoteServer(site);
  else if (step.do === 'start server') await systemctl('start');
  else if (step.do === 'stop server') await systemctl('stop');
  else if (step.do === 'start at boot') await systemctl(step.enabled ? 'enable' : 'disable', '--quiet');
}

/**
 * Takes a step through Pacemaker. `start at boot` does nothing, because a restarted cluster promotes no node until `cfha sites watch`
 * grants the Pacemaker ticket.
 */
async function takeRegionStep(step: DatabaseStep, site: Site): Promise<void> {
  if (step.do === 'promote') await promoteRegion(site);
  else if (step.do === 'grant ticket') await runClusterProgram(site, grantTicketArgv);
  else if (step.do === 'start server') await startRegion(site);
  else if (step.do === 'stop server') await stopRegion(site);
}

/** Renews this site's time-limited right to accept clients, and opens PostgreSQL's port for that time. Returns whether both succeeded. */
async function renewLeaseAndOpenGate(epoch: number, site: Site): Promise<boolean> {
  const untilMs = await renewLease(site, epoch);
  if (untilMs !== undefined) return openGate(site, { untilMs, now: monotonicMs });
  const because: LogLine = [
    'WARNING',
    'Neither the other site nor a majority of the witnesses renews the lease: the gate closes',
  ];
  site.log(because);
  return false;
}

/** Asks the voters to make this site the primary, with `epoch` as the number of its turn. Returns whether they agree. */
async function acquireEpoch(epoch: number, site: Site): Promise<boolean> {
  const isAcquired = await acquireLease(site, epoch);
  if (!isAcquired)
    site.log(['WARNING', `Epoch ${epoch} (a turn as the primary) was not granted to this site: trying again`]);
  return isAcquired;
}

async function promoteServer(site: Site): Promise<void> {
  const { programs, data } = site.spec.postgres;
  const argv = promoteServerArgv({ pgctl: `${programs}/pg_ctl`, data, seconds: 60 });
  site.log(['INFO', 'server promoting']);
  await runProgram(site, asUserArgv(site.user, argv), 70);
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  const failure = target && (await switchFirstSegment(target));
  if (failure !== undefined)
    site.log(['WARNING', `The first segment of the new timeline is archived only later: ${failure}`]);
}

const endSessionsSql = `select count(pg_terminate_backend(pid)) from pg_stat_activity
 where backend_type = 'client backend' and pid <> pg_backend_pid() and client_addr is not null`;

/** Resets all client connections and terminates their backends. Otherwise running queries would continue in PostgreSQL. */
async function endSessions(site: Site): Promise<void> {
  await resetClientConnections(site);
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (target === undefined) return;
  await query(target, (rows) => (rows.length === 0 ? endSessionsSql : undefined));
}

/** Takes the steps in order. If a step fails, skips the remaining steps and returns false. */
export async function takeSteps(steps: readonly Step[], site: Site): Promise<boolean> {
  for (const step of steps) if (!(await takeStep(step, site))) return false;
  return true;
}
