// The jobs standby-initialize, standby-release and primary-initialize, which copy data from one site to the other.
// standby-initialize clones the first site. The other two perform a failback: the second site sends its data, and the
// first site starts with them as the primary. Each job can run again after an interruption.
import { waitUntil } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { buildDataPaths } from '../../lib/postgres/data/data-directory.ts';
import { prepareArchiveOfStandby } from '../archive/commands.ts';
import { planEpochAcquisition } from '../rules/steps/shared.ts';
import { waitForRecovery } from '../site/recovery.ts';
import { takeStep, takeSteps } from '../site/steps.ts';
import { sendBackup, unpackBackup } from './failback-backup.ts';
import { removeBackup, type FailbackBackup } from './failback-folder.ts';
import { readControlData, takeOtherSiteBackup, removeReplacedSiteData, replaceSiteData } from './base-backup.ts';
import { dropRetentionSlot } from '../wal-retention/slot.ts';
import { lookAtLockedSite, lookAtOtherServer, lookAtOwnServer } from '../site/site-facts.ts';
import type { Facts } from '../rules/facts.ts';
import { findSituation } from '../rules/classification.ts';
import { isStreamingFrom } from '../rules/streaming.ts';
import { decideSiteSteps } from '../rules/situations.ts';
import { calculateNextEpoch } from '../lease/majority.ts';
import type { Site } from '../config/site.ts';
import { noLoss } from '../rules/loss/bound.ts';
import { recordPromotion } from '../site/promotion-record.ts';
import { nameSiteCommands } from '../rules/advised-commands.ts';

/** Whether this site's PostgreSQL is a standby that streams from the other site. */
export async function isStreaming(site: Site): Promise<boolean> {
  const [{ receiver }, other] = await Promise.all([lookAtOwnServer(site), lookAtOtherServer(site)]);
  return isStreamingFrom(receiver, other);
}

/**
 * Runs the job `standby-initialize`: replaces the second site's data with a base backup of the first site, and starts
 * the standby. Returns the exit code.
 */
export async function runStandbyInitialize(site: Site): Promise<0 | 1> {
  await takeOtherSiteBackup(site);
  await replaceSiteData(site);
  site.log(['INFO', 'Starting and enabling database']);
  await takeStep({ do: 'start at boot', enabled: true }, site);
  await takeStep({ do: 'start server' }, site);
  return confirmStreamingAndRemoveOldData(site);
}

/**
 * Waits until this site streams from the other site, then removes the replaced data. Returns the exit code: 1 if the
 * standby neither streams nor catches up. A standby first replays the WAL that it has, and that of the archive.
 */
export async function confirmStreamingAndRemoveOldData(site: Site): Promise<0 | 1> {
  const { old } = buildDataPaths(site.spec.postgres.data);
  const other = await lookAtOtherServer(site);
  const cause = await waitForRecovery(site, () => isStreaming(site), other.answers ? (other.position ?? 0n) : 0n);
  if (cause === undefined) {
    await removeReplacedSiteData(site);
    await saveStreamedEpoch(site);
    await prepareArchiveOfStandby(site);
    site.log(['INFO', 'Streaming from the other site']);
    return 0;
  }
  const kept = asServiceUser(site.user, () => exists(old)) ? `; the old data are in ${old}` : '';
  site.log([
    'ERROR',
    `The database does not stream from the other site: ${cause}${kept}. If these data cannot follow the primary, run ${nameSiteCommands(site.spec[site.site]).rejoin} --clone`,
  ]);
  return 1;
}

/**
 * Saves the epoch in which this standby streams. With witnesses, a standby is promoted automatically only if it has
 * saved the last epoch. Without this call, no automatic failover would be possible until `cfha sites watch` saves the
 * epoch at its next check.
 */
export async function saveStreamedEpoch(site: Site): Promise<void> {
  const facts = await lookAtLockedSite(site);
  if (findSituation(facts) === 'standby') await takeSteps(decideSiteSteps(facts).steps, site);
}

/**
 * Runs the job `standby-release`, the first half of a failback. The second site, which has been the primary since a
 * failover and blocks clients now, stops PostgreSQL, and sends its data to the first site. Returns the exit code.
 */
export async function runStandbyRelease(site: Site, facts: Facts): Promise<0> {
  // The first site gets all data, so the WAL that cfha's replication slot retains for pg_rewind is not needed. Without
  // the slot, the shutdown checkpoint removes that WAL, which makes the backup smaller.
  await dropRetentionSlot(site);
  site.log(['INFO', 'Shutting down and disabling database']);
  await takeStep({ do: 'start at boot', enabled: false }, site);
  await takeStep({ do: 'stop server' }, site);
  const control = await readControlData(site, site.spec.postgres.data);
  if (control.state !== 'shut down')
    throw new OperationalError(`the database was not shut down cleanly: ${control.state}`);
  await takeStep({ do: 'release lease', epoch: facts.state.epoch }, site);
  site.log(['INFO', `Copying database to ${site.spec.ssh.user}@${site.spec.first.host}`]);
  await sendBackup(site, control.systemId);
  site.log(['INFO', `Now, run pgsql-primary-initialize on ${site.spec.first.host}`]);
  return 0;
}

/**
 * Runs the job `primary-initialize`, the second half of a failback. The first site replaces its data with those that
 * `standby-release` has sent, and starts as the primary. Returns the exit code.
 */
export async function runPrimaryInitialize(site: Site, facts: Facts, backup: FailbackBackup): Promise<0 | 1> {
  await unpackBackup(site, backup);
  // PostgreSQL stops before the voters make this site the primary. Otherwise `cfha sites watch` could open the port,
  // and clients would reach the old data.
  if (facts.server !== 'stopped') site.log(['INFO', 'Stopping database']);
  await takeStep({ do: 'stop server' }, site);
  if (!(await acquireNextEpoch(site, facts))) {
    site.log([
      'ERROR',
      'The next epoch (turn as the primary) was not granted to this site, and its database is stopped: cfha status shows which witnesses answer. Then run the job again',
    ]);
    return 1;
  }
  await replaceSiteData(site);
  site.log(['INFO', 'Starting database']);
  await takeStep({ do: 'start server' }, site);
  if (!(await waitUntil(async () => (await lookAtOwnServer(site)).server === 'primary', 60))) {
    const { old } = buildDataPaths(site.spec.postgres.data);
    site.log(['ERROR', `The database does not run as primary after 60 s (see its log); the old data are in ${old}`]);
    return 1;
  }
  recordPromotion(site, noLoss);
  await removeReplacedSiteData(site);
  removeBackup(site.spec);
  if (facts.needsConfirmation === true)
    site.log([
      'WARNING',
      `PostgreSQL's port stays closed to clients until the other site is a standby. To open it now, run cfha confirm-off ${facts.hosts.second}`,
    ]);
  return 0;
}

/**
 * Tries for up to 30 s to acquire the next epoch. Returns whether the epoch was granted; always true in a pair without
 * witnesses.
 */
async function acquireNextEpoch(site: Site, facts: Facts): Promise<boolean> {
  if (facts.reports === undefined) return true;
  return waitUntil(() => takeSteps(planEpochAcquisition(calculateNextEpoch(facts)), site), 30);
}
