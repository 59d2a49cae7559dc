// Makes a single server a standby by the cheapest way that works: a start, a rewind or a clone. The comparison with the
// primary is the agent's.
import { findMissingSegmentAt, gatherDivergenceEvidence, type ComparedServers } from '../../agent/look/divergence.ts';
import { describeEvidence, type DivergenceEvidence } from '../../agent/rules/rejoin/divergence.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { listDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { queryTimelineHistory } from '../../lib/postgres/wal/walsender.ts';
import {
  buildDataReplacement,
  readControlData,
  replaceSiteData,
  takeOtherSiteBackup,
  withOtherSiteClient,
} from '../commands/base-backup.ts';
import { removeFormerSlots } from '../commands/consumer-slots.ts';
import { confirmStreamingAndRemoveOldData } from '../commands/data-replacement.ts';
import { writeStandbyFiles } from '../commands/standby-files.ts';
import type { Site } from '../config/site.ts';
import { rejoinMarkFile } from '../paths.ts';
import { warnOfRejoin } from '../rules/loss/rejoin-warning.ts';
import { mayRejoinUnattended } from '../rules/serving/repair.ts';
import { writePublicFile } from '../site/public-file.ts';
import { takeStep, takeSteps } from '../site/steps.ts';
import { removeRewindMarks } from './rewind-mark.ts';
import { listOwnSegments, preserveWal, rewindSite } from './rewind.ts';

export function describeSiteServers(site: Site): ComparedServers {
  const { data, programs } = site.spec.postgres;
  const from = {
    psql: `${programs}/psql`,
    service: 'replication',
    timeoutMs: 20_000,
    notReady: () => Promise.resolve(undefined),
  };
  return {
    ...buildDataReplacement(site),
    data,
    restartsOnPromote: false,
    leftMs: () => 600_000,
    readControl: () => readControlData(site, data),
    withPrimary: (ask) => withOtherSiteClient(site, ask),
    queryHistory: (other) => queryTimelineHistory(other, from),
  };
}

/** `isUnattended`: no administrator has agreed to a loss. */
export type RejoinRequest = Readonly<{ clone: boolean; isUnattended?: boolean }>;

export function expectRejoinNeedsNoConsent(evidence: DivergenceEvidence): void {
  if (mayRejoinUnattended(evidence)) return;
  throw new OperationalError(
    warnOfRejoin(`No automatic rejoin: ${describeEvidence(evidence)}. Check both databases before cfha rejoin`),
  );
}

export async function rejoinServer(site: Site, { clone, isUnattended = false }: RejoinRequest): Promise<0 | 1> {
  writePublicFile(rejoinMarkFile, '');
  await takeSteps([{ do: 'close gate', because: 'this site rejoins as a standby' }, { do: 'stop server' }], site);
  const isReused = await reuseOrPreserveData(site, clone, isUnattended);
  if (!isReused) await replaceDataWithBaseBackup(site);
  await takeStep({ do: 'start server' }, site).catch((error: unknown) => {
    const { host } = site.spec[site.site];
    if (isReused) site.log(['WARNING', `If the data of this site are damaged, run cfha rejoin ${host} --clone`]);
    throw error;
  });
  if (site.site === 'second') await takeStep({ do: 'start at boot', enabled: true }, site);
  if ((await confirmStreamingAndRemoveOldData(site)) === 0) return 0;
  // The archive may end before the oldest WAL of the primary.
  const mustClone = isReused && (await isNextWalGone(site, await gatherDivergenceEvidence(describeSiteServers(site))));
  return mustClone ? rejoinServer(site, { clone: true }) : 1;
}

async function reuseOrPreserveData(site: Site, clone: boolean, isUnattended: boolean): Promise<boolean> {
  if (!clone) return reuseData(site, isUnattended);
  await preserveOwnWal(site);
  return false;
}

/** A clone is also the remedy for damaged data, so data that cannot be compared keep all the WAL that they have. */
async function preserveOwnWal(site: Site): Promise<void> {
  if (listOwnSegments(site).length === 0) return;
  const evidence = await gatherDivergenceEvidence(describeSiteServers(site));
  if (evidence.verdict === 'same history') return;
  const at = evidence.verdict === 'diverged' ? parseLsn(evidence.fork) : undefined;
  const isKnown = evidence.verdict === 'diverged' && at !== undefined;
  const kept = await preserveWal(site, isKnown ? { at, timeline: evidence.timeline, text: evidence.fork } : undefined);
  site.log(['INFO', `The WAL that only this site may have is preserved in ${kept}`]);
}

/**
 * Returns whether the present data can start as a standby now. Throws `OperationalError` if they must not be replaced
 * either.
 */
async function reuseData(site: Site, isUnattended: boolean): Promise<boolean> {
  const evidence = await gatherDivergenceEvidence(describeSiteServers(site));
  site.log(['INFO', `Compared with the other site: ${describeEvidence(evidence)}`]);
  if (isUnattended) expectRejoinNeedsNoConsent(evidence);
  if (evidence.verdict === 'same history') {
    removeFormerSlots(site);
    writeStandbyFiles(site, site.spec.postgres.data);
    return !(await isNextWalGone(site, evidence));
  }
  if (evidence.verdict === 'diverged') return rewindDivergedData(site, evidence);
  if (evidence.verdict === 'unknown' && evidence.passing !== true) return rewindUncomparedData(site);
  throw new OperationalError(`${describeEvidence(evidence)}: the data are unchanged`);
}

async function rewindDivergedData(
  site: Site,
  { fork, timeline, rewindable }: Extract<DivergenceEvidence, { verdict: 'diverged' }>,
): Promise<boolean> {
  const at = parseLsn(fork) ?? 0n;
  const isWalGone =
    (await findMissingSegmentAt(describeSiteServers(site), at)) !== undefined && !(await isArchived(site, at));
  if (rewindable && !isWalGone && (await rewindSite(site))) return true;
  const kept = await preserveWal(site, { at, timeline, text: fork });
  site.log(['INFO', `No rewind is possible. The WAL that only this site has is preserved in ${kept}`]);
  return false;
}

/** Without a point of divergence, any WAL of this site may be its own. */
async function rewindUncomparedData(site: Site): Promise<boolean> {
  if (await rewindSite(site)) return true;
  if (listOwnSegments(site).length > 0) {
    const kept = await preserveWal(site);
    site.log(['INFO', `All WAL of this site is preserved in ${kept}`]);
  }
  return false;
}

async function isNextWalGone(site: Site, evidence: DivergenceEvidence): Promise<boolean> {
  if (evidence.verdict !== 'same history' || evidence.walGone === undefined) return false;
  if (await isArchived(site, parseLsn(evidence.end) ?? 0n)) return false;
  site.log(['WARNING', `These data cannot follow the primary: ${evidence.walGone}, and no archive here has it`]);
  return true;
}

/** Whether restore_command finds a segment with this LSN, on any timeline. */
async function isArchived(site: Site, at: Lsn): Promise<boolean> {
  const { archive, postgres } = site.spec;
  if (archive === undefined) return false;
  const number = buildSegmentName(1, at, (await readControlData(site, postgres.data)).segmentBytes).slice(8);
  const names = asServiceUser(site.user, () =>
    [archive.write, archive.read].flatMap((folder) => listDirectory(folder)),
  );
  return names.some((name) => name.slice(8) === number);
}

async function replaceDataWithBaseBackup(site: Site): Promise<void> {
  site.log(['INFO', 'Taking a base backup of the other site']);
  await takeOtherSiteBackup(site);
  await replaceSiteData(site);
  removeRewindMarks(site);
}
