// Follows the recovery of this site's PostgreSQL. A start or a promotion may take any time, as long as its recovery
// advances.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { findProcess } from '../../lib/host/processes/processes.ts';
import { trackRecovery, type RecoverySample } from '../../lib/postgres/recovery/advance.ts';
import { describeEndInLog } from '../../lib/postgres/recovery/log-cause.ts';
import { sampleRecovery } from '../../lib/postgres/recovery/sample.ts';
import { findDataDiskProblem, listStallCauses } from '../../lib/postgres/recovery/stall-cause.ts';
import { measureWalFrom } from '../../lib/postgres/recovery/wal-left.ts';
import { markLog, readLogSince } from '../../lib/postgres/server/server-log.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { formatSize } from '../../lib/units/size.ts';
import { recoveryPhases, type RecoveryPhase } from '../../meta/recovery-record.ts';
import type { Site } from '../config/site.ts';
import {
  beginRecoveryWait,
  continueRecoveryWait,
  findWaitFailure,
  type RecoveryReport,
  type RecoveryWait,
} from '../rules/recovery-wait.ts';
import { readLivePidFile } from './local-server.ts';
import { findStartRole, lookAtOwnServer } from './site-facts.ts';

type SiteSample = RecoverySample & { readonly phase: RecoveryPhase; readonly received: Lsn | undefined };

/** Returns undefined if the server does not run. */
async function takeSample(site: Site): Promise<SiteSample | undefined> {
  const { says } = await lookAtOwnServer(site);
  const file = readLivePidFile(site);
  const postmaster = file && findProcess(file.pid);
  const isStandby = asServiceUser(site.user, () => findStartRole(site.spec.postgres.data)) === 'standby';
  return postmaster && { ...sampleRecovery(postmaster, isStandby, says), received: says?.received };
}

function measureBytesLeft({ received, replayed, segment }: SiteSample, { spec, user }: Site): number | undefined {
  if (received !== undefined && replayed !== undefined && received >= replayed) return Number(received - replayed);
  return segment === undefined ? undefined : asServiceUser(user, () => measureWalFrom(segment, spec.postgres.data));
}

function describeProgress(sample: SiteSample, site: Site): string {
  const bytes = sample.phase === 'replay' ? measureBytesLeft(sample, site) : undefined;
  return `${recoveryPhases[sample.phase]}${bytes === undefined ? '' : `, ${formatSize(bytes)} left`}`;
}

/**
 * Returns a function that finds why the server has ended or stands still. That function quotes only lines that are
 * logged from now on.
 */
function createCauseFinder({ spec, user }: Site): (sample: SiteSample | undefined) => string {
  const { data, service } = spec.postgres;
  // The unit decides where the standard error goes, so only the files of the logging collector are known.
  const place = { data, logfile: '/dev/null' };
  const mark = asServiceUser(user, () => markLog(place));
  return (sample) => {
    const lines = asServiceUser(user, () => readLogSince(mark, place));
    const causes = sample === undefined ? [describeEndInLog(lines)] : listStallCauses(sample, lines);
    const disk = asServiceUser(user, () => findDataDiskProblem(data));
    return [disk, ...causes, `see the log of ${service}`].filter(Boolean).join('; ');
  };
}

const sampleMs = 1000;
const pollMs = 100;
const progressLineMs = 10_000;

/**
 * Waits until `isDone`, and logs the progress. Returns undefined then, or else the cause of the failure. The server is
 * never stopped. `goal`: see `RecoveryWait`.
 */
export async function waitForRecovery(
  site: Site,
  isDone: (wait: RecoveryWait) => Promise<boolean>,
  goal?: Lsn,
): Promise<string | undefined> {
  const findCause = createCauseFinder(site);
  let wait = beginRecoveryWait(monotonicMs(), goal);
  let loggedMs = wait.atMs;
  for (; !(await isDone(wait)); await sleep(pollMs)) {
    if (monotonicMs() - wait.atMs < sampleMs) continue;
    const sample = await takeSample(site);
    wait = continueRecoveryWait(wait, sample, monotonicMs());
    const failure = findWaitFailure(wait);
    if (failure !== undefined) return `${failure}: ${findCause(sample)}`;
    if (sample === undefined || wait.track?.advancedAtMs !== wait.atMs || wait.atMs - loggedMs < progressLineMs)
      continue;
    site.log(['INFO', `The recovery advances: ${describeProgress(sample, site)}`]);
    loggedMs = wait.atMs;
  }
  return undefined;
}

/** Watches the recovery for a second. Returns undefined if there is none. */
export async function measureRecovery(site: Site): Promise<RecoveryReport | undefined> {
  const first = await takeSample(site);
  if (first?.startup === undefined) return undefined;
  await sleep(sampleMs);
  const last = await takeSample(site);
  if (last?.startup === undefined) return undefined;
  const advances = trackRecovery(trackRecovery(undefined, first, 0), last, sampleMs).advancedAtMs !== undefined;
  return { advances, says: advances ? describeProgress(last, site) : createCauseFinder(site)(last) };
}
