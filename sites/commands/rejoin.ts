// `cfha sites rejoin`: makes this site a standby of the other site again, with pg_rewind if possible, else with a new base backup.
import { join } from 'node:path';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { exists, makeDirectory, listDirectory, readText, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError, type Argv, type Result } from '../../lib/host/processes/exec.ts';
import { asPathOwner, asServiceUser } from '../../lib/host/files/as-owner.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { expectSuccess } from '../../lib/postgres/client/libpq/stderr.ts';
import { recoverInSingleUserMode } from '../../lib/postgres/data/crash-recovery.ts';
import { buildDataPaths } from '../../lib/postgres/data/data-directory.ts';
import { copySegments, rewindArgv, rewindDryRunArgv, runRewind } from '../../lib/postgres/data/rewind.ts';
import { matchesSegmentName, isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { walHeaderBytes } from '../../lib/postgres/wal/wal-header.ts';
import { waitUntil } from '../site/programs.ts';
import { takeStep } from '../site/steps.ts';
import {
  takeOtherSiteBackup,
  readControlData,
  buildDataReplacement,
  replaceSiteData,
  withOtherSiteClient,
} from './base-backup.ts';
import { lookAtSiteForCommand } from '../site/site-facts.ts';
import { rewindMarkFile, stateFolder } from '../paths.ts';
import { confirmStreamingAndRemoveOldData, isStreaming, saveStreamedEpoch } from './data-replacement.ts';
import { listNonStreamingNodes, rejoinRegion, expectAllNodesPresent } from '../region/rejoin.ts';
import type { Facts } from '../rules/facts.ts';
import { planRejoin, type RejoinPlan } from '../rules/role-change.ts';
import { createUserDirectory } from './data-folders.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { writeStandbyFiles } from './standby-files.ts';
import type { NoSteps, Plan } from '../../lib/command/plan.ts';
import { describeRejoinLoss, formatNoSteps } from '../role-plans.ts';
import { readLocalWal } from '../../lib/postgres/wal/local-wal.ts';
import { queryTimelineHistory } from '../../lib/postgres/wal/walsender.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { readRegionView } from '../region/cluster.ts';

const dayMs = 86_400_000;
/**
 * How long a rewind waits for the new primary's first checkpoint, in ms. Until that checkpoint, pg_rewind may not see the new timeline. The
 * checkpoint may take most of checkpoint_timeout, which is 5 minutes by default.
 */
const checkpointWaitMs = 600_000;

/** Whether pg_rewind was interrupted on this site. The data are then inconsistent, and only a base backup repairs them. */
function isRewindInterrupted(site: Site): boolean {
  // Earlier versions of cfha kept the file that shows a running rewind next to the data directory, so that location is checked too. The
  // service user could forge that file, but a forged file only causes a base backup.
  return exists(rewindMarkFile) || asServiceUser(site.user, () => exists(getLegacyRewindMarkPath(site)));
}

const getLegacyRewindMarkPath = (site: Site): string =>
  `${buildDataPaths(site.spec.postgres.data).data}.cfha-rewinding`;

function removeRewindMarks(site: Site): void {
  deleteFile(rewindMarkFile);
  asPathOwner(getLegacyRewindMarkPath(site), site.user, () => deleteFile(getLegacyRewindMarkPath(site)));
}

type RejoinWay = Exclude<RejoinPlan, { refused: string }>;

async function decideRejoin(site: Site, clone: boolean): Promise<NoSteps | (RejoinWay & { readonly facts: Facts })> {
  const facts = await lookAtSiteForCommand(site);
  const decision = planRejoin(facts, { clone, interrupted: isRewindInterrupted(site) });
  if ('refused' in decision) return decision;
  if (decision.way === 'nothing') return { nothing: 'This site streams from the other site already' };
  if (!clone && (await areAllNodesStreaming(site, facts)))
    return { nothing: 'All nodes stream from the other site already' };
  return { ...decision, facts };
}

export async function planSiteRejoin(site: Site, clone: boolean): Promise<Plan> {
  const decision = await decideRejoin(site, clone);
  if (!('way' in decision)) return decision;
  const { region, hosts, startsAs } = decision.facts;
  if (region !== undefined) expectAllNodesPresent(await readRegionView(site));
  const here = `${region === undefined ? '' : 'each node of '}${hosts[site.site]}`;
  const there = getOtherSiteSpec(site).host;
  const cloning = `replace the data by a base backup of ${there}, which preserves no WAL`;
  const plan = [
    `keep clients from ${here}, and stop its database for a rejoin`,
    decision.way === 'clone'
      ? cloning
      : `rewind the data, and preserve the discarded WAL; if that is impossible, ${cloning}`,
    `start ${here} as a standby of ${there}`,
  ];
  return { plan, warnings: startsAs === 'nothing' ? [] : [await measureRejoinLoss(site)] };
}

/** A failed measurement refuses nothing, because a rejoin is also the remedy for damaged data. */
async function measureRejoinLoss(site: Site): Promise<string> {
  const { data, programs } = site.spec.postgres;
  try {
    const wal = { ...buildDataReplacement(site), data, leftMs: () => 60_000 };
    const { lineage } = await readLocalWal(wal, await readControlData(site, data));
    const from = {
      psql: `${programs}/psql`,
      service: 'replication',
      timeoutMs: 20_000,
      notReady: () => Promise.resolve(undefined),
    };
    const primary = await withOtherSiteClient(site, (other) => queryTimelineHistory(other, from));
    if ('silent' in primary) throw new OperationalError(primary.silent);
    return describeRejoinLoss(lineage, primary.answers);
  } catch (error) {
    return `Changes that only this site has are lost. The size of that WAL is unknown: ${formatErrorMessage(error)}`;
  }
}

/** `clone`: take a base backup instead of rewinding. Returns 0: done; 1: failed; 2: refused. */
export async function rejoinSite(site: Site, clone: boolean): Promise<0 | 1 | 2> {
  const decision = await decideRejoin(site, clone);
  if ('way' in decision)
    return decision.facts.region === undefined ? rejoinServer(site, decision) : rejoinAllNodes(site, clone);
  site.log(formatNoSteps(decision));
  return 'refused' in decision ? 2 : 0;
}

async function areAllNodesStreaming(site: Site, { other, region, streams }: Facts): Promise<boolean> {
  const position = other.answers ? other.position : undefined;
  return region?.role === 'following' && streams && (await listNonStreamingNodes(site, position)).length === 0;
}

async function rejoinAllNodes(site: Site, clone: boolean): Promise<0 | 1> {
  await rejoinRegion(site, clone);
  // A new WAL receiver first requests the rest of the former timeline.
  if (!(await waitUntil(() => isStreaming(site), 60))) {
    site.log(['ERROR', 'This node does not stream on the primary’s timeline after 60 s: run cfha status']);
    return 1;
  }
  await saveStreamedEpoch(site);
  site.log(['INFO', 'All nodes stream from the other site']);
  return 0;
}

async function rejoinServer(site: Site, decision: RejoinWay): Promise<0 | 1> {
  await takeStep({ do: 'close gate' }, site);
  if (decision.stopFirst) await takeStep({ do: 'stop server' }, site);
  if (decision.way === 'clone' || !(await rewindSite(site))) await replaceDataWithBaseBackup(site);
  await takeStep({ do: 'start server' }, site);
  if (site.site === 'second') await takeStep({ do: 'start at boot', enabled: true }, site);
  return confirmStreamingAndRemoveOldData(site);
}

async function replaceDataWithBaseBackup(site: Site): Promise<void> {
  site.log(['INFO', 'Taking a base backup of the other site']);
  await takeOtherSiteBackup(site);
  await replaceSiteData(site);
  removeRewindMarks(site);
}

/**
 * Rewinds this site's data with pg_rewind, with the other site as the source. Returns false, without running the rewind, if the dry run of
 * pg_rewind fails.
 */
async function rewindSite(site: Site): Promise<boolean> {
  const { data, programs } = site.spec.postgres;
  const where = { pgctl: `${programs}/pg_ctl`, data };
  await runCrashRecoveryIfNeeded(site);
  const run = (argv: Argv): Promise<Result> => {
    const end = monotonicMs() + checkpointWaitMs;
    const limits = { psql: `${programs}/psql`, checkpointMs: () => end - monotonicMs(), timeoutMs: () => dayMs };
    return withOtherSiteClient(site, (other) => runRewind(other, argv, limits));
  };
  const dry = await run(rewindDryRunArgv(where, 'database'));
  const found = parseRewindDryRun(dry);
  if (found === undefined) {
    site.log(['WARNING', `No rewind is possible: ${dry.stderr.trim().split('\n').pop() ?? ''}`]);
    return false;
  }
  if (found !== 'not needed') {
    const kept = await preserveWal(site, found);
    site.log(['INFO', `Rewinding to ${found.text}. The WAL that only this site has is preserved in ${kept}`]);
    makeDirectory(stateFolder, { uid: 0, gid: 0, mode: 0o755 });
    replaceFile(rewindMarkFile, '', { uid: 0, gid: 0, mode: 0o600 });
    expectSuccess('pg_rewind', await run(rewindArgv(where, 'database')));
  }
  writeStandbyFiles(site, data);
  removeRewindMarks(site);
  return true;
}

/** Runs crash recovery on a former primary that was not shut down cleanly, because pg_rewind requires a clean shutdown. */
async function runCrashRecoveryIfNeeded(site: Site): Promise<void> {
  const { data } = site.spec.postgres;
  const { state } = await readControlData(site, data);
  const { isStandby, options } = asServiceUser(site.user, () => ({
    isStandby: exists(`${data}/standby.signal`),
    options: readText(`${data}/postmaster.opts`) ?? '',
  }));
  if (state === 'shut down' || state === 'shut down in recovery' || isStandby) return;
  const config = /config_file=([^"\s]+)/.exec(options)?.[1] ?? `${data}/postgresql.conf`;
  const note = await recoverInSingleUserMode(buildDataReplacement(site), { data, config, timeoutMs: dayMs });
  if (note !== '') site.log(['WARNING', note]);
}

export type Divergence = { readonly at: Lsn; readonly timeline: number; readonly text: string };

/** Parses the output of `pg_rewind --dry-run`. Returns where the timelines diverge; undefined if no rewind is possible. */
export function parseRewindDryRun({ code, stdout, stderr }: Result): Divergence | 'not needed' | undefined {
  const output = `${stdout}\n${stderr}`;
  if (code !== 0) return undefined;
  if (output.includes('no rewind required')) return 'not needed';
  const [, text = '', timeline = ''] = /diverged at WAL location (\S+) on timeline (\d+)/.exec(output) ?? [];
  const at = parseLsn(text);
  return at === undefined ? undefined : { at, timeline: Number(timeline), text };
}

/** Returns the WAL segments in a directory, except recycled files. A recycled file has the name of a future segment, but old content. */
export function listNonRecycledSegments(folder: string): readonly string[] {
  const beginning = (name: string) => readByteRange(join(folder, name), { from: 0, to: walHeaderBytes });
  return listDirectory(folder).filter((name) => isSegmentName(name) && matchesSegmentName(name, beginning(name)));
}

/** Copies the WAL that this site wrote after the divergence into a directory next to the data directory. Returns the path of the copy. */
async function preserveWal(site: Site, { at, timeline, text }: Divergence): Promise<string> {
  const { data } = site.spec.postgres;
  const { segmentBytes } = await readControlData(site, data);
  const folder = `${buildDataPaths(data).data}.cfha-kept-${timeline}-${text.replace('/', '_')}`;
  const first = buildSegmentName(timeline, at, segmentBytes);
  if (!asServiceUser(site.user, () => exists(folder))) createUserDirectory(folder, site.user);
  const segments = asServiceUser(site.user, () => listNonRecycledSegments(`${data}/pg_wal`)).filter(
    (one) => one >= first,
  );
  copySegments(segments, { from: join(data, 'pg_wal'), to: folder, user: site.user });
  const kept = asServiceUser(site.user, () => listDirectory(folder)).length;
  if (kept === 0)
    throw new OperationalError(
      `${data}/pg_wal has no WAL after ${text}, so the WAL that a rewind would discard cannot be preserved: the data are unchanged`,
    );
  return folder;
}
