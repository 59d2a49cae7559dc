// Promotes the PostgreSQL of a single server, and removes what that promotion would wait for.
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { rewriteFile } from '../../lib/host/files/disk.ts';
import { asUserArgv } from '../../lib/host/identity.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { endConflictsUntilPromoted } from '../../lib/postgres/recovery/promotion-obstacles.ts';
import { switchFirstSegment } from '../../lib/postgres/server/archiver.ts';
import { measureRestoreCommandMs } from '../../lib/postgres/server/children.ts';
import { promoteServerArgv } from '../../lib/postgres/server/ctl.ts';
import { appendConfigLines, removeConfigLines } from '../../lib/postgres/settings/config-text.ts';
import type { Site } from '../config/site.ts';
import type { RecoveryWait } from '../rules/recovery-wait.ts';
import { buildLocalConnectionTarget, readLivePidFile } from './local-server.ts';
import { runProgram } from './programs.ts';
import { waitForRecovery } from './recovery.ts';
import { findStartRole, lookAtOwnServer } from './site-facts.ts';
import { tendSummarizerForPromotion } from './summarizer.ts';
import { hasMissedPause } from '../../lib/postgres/summarizer/rule.ts';

/**
 * The lease may expire during a long replay. That is safe, because the gate opens only after the voters have renewed
 * the lease. `restart`: stops and starts the server.
 */
export async function promoteServer(site: Site, restart: () => Promise<void>): Promise<void> {
  site.log(['INFO', 'server promoting']);
  if (!(await promoteUnless(site, (wait) => isArchiveSilent(site, wait)))) await promoteWithoutArchive(site, restart);
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  const failure = target && (await switchFirstSegment(target));
  if (failure !== undefined)
    site.log(['WARNING', `The first segment of the new timeline is archived only later: ${failure}`]);
}

/** Returns true once the server is a primary, and false as soon as `givesUp`. Throws if the promotion stalls. */
async function promoteUnless(site: Site, givesUp: (wait: RecoveryWait) => boolean): Promise<boolean> {
  const { programs, data } = site.spec.postgres;
  await tendSummarizerForPromotion(site, (await lookAtOwnServer(site)).says);
  await runProgram(site, asUserArgv(site.user, promoteServerArgv({ pgctl: `${programs}/pg_ctl`, data })), 60);
  const seen = { isPrimary: false };
  const waiting = waitForRecovery(site, async (wait) => {
    const { server, says } = await lookAtOwnServer(site);
    if (hasMissedPause(says)) await tendSummarizerForPromotion(site, says);
    seen.isPrimary = server === 'primary';
    return seen.isPrimary || givesUp(wait);
  });
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  const { result: cause, ended } =
    target === undefined ? { result: await waiting, ended: 0 } : await endConflictsUntilPromoted(target, waiting);
  if (ended > 0) site.log(['WARNING', `${ended} sessions were ended, because they blocked WAL replay`]);
  if (cause !== undefined) throw new OperationalError(`The promotion is requested, but not complete: ${cause}`);
  return seen.isPrimary;
}

const maxRestoreMs = 5000;

/** A slow archive that still delivers is not given up. Without standby.signal, the command is recovery_end_command. */
function isArchiveSilent(site: Site, { idleMs }: RecoveryWait): boolean {
  const postmaster = idleMs < maxRestoreMs ? undefined : readLivePidFile(site);
  if (postmaster === undefined || (measureRestoreCommandMs(postmaster) ?? 0) < maxRestoreMs) return false;
  return asServiceUser(site.user, () => findStartRole(site.spec.postgres.data)) === 'standby';
}

const withoutArchive = "restore_command = '' # cfha: for one promotion, because the archive does not answer";

/** Only a stop ends a restore_command without ending the server (docs/decisions/0015). */
async function promoteWithoutArchive(site: Site, restart: () => Promise<void>): Promise<void> {
  const edit = (change: (text: string) => string): void =>
    asServiceUser(site.user, () => rewriteFile(`${site.spec.postgres.data}/postgresql.auto.conf`, change));
  site.log([
    'WARNING',
    'The WAL archive does not answer: restarting the database, and promoting it without the archive',
  ]);
  edit((text) => appendConfigLines(text, [withoutArchive]));
  try {
    await restart();
    await promoteUnless(site, () => false);
  } finally {
    edit((text) => removeConfigLines(text, (_, line) => line.trimEnd() === withoutArchive));
  }
}
