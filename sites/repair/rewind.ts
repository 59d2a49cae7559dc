// Rewinds the data of a single server, and preserves the WAL that only this site has.
import { join } from 'node:path';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readFirstLine } from '../../lib/host/files/bounded-read.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import { exists, listDirectory, makeDirectory, readText, replaceFile } from '../../lib/host/files/disk.ts';
import { execAs } from '../../lib/host/identity.ts';
import { recordKeptWal, summarizeKeptWal } from '../../lib/loss/kept-wal.ts';
import { describeDiscardedWal } from '../../lib/loss/rules.ts';
import { OperationalError, type Argv, type Result } from '../../lib/host/processes/exec.ts';
import { expectSuccess } from '../../lib/postgres/client/libpq/stderr.ts';
import { recoverInSingleUserMode } from '../../lib/node/data/single-user-recovery.ts';
import { buildDataPaths } from '../../lib/postgres/data/data-directory.ts';
import {
  copySegments,
  isTransientFailure,
  rewindArgv,
  rewindDryRunArgv,
  runRewind,
} from '../../lib/postgres/data/rewind.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { buildSegmentName } from '../../lib/postgres/wal/timeline-history.ts';
import { isSegmentName, matchesSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import {
  parseOpenCommitList,
  printTransactionsArgv,
  runWaldump,
  type CommitList,
} from '../../lib/postgres/wal/waldump.ts';
import { walHeaderBytes } from '../../lib/postgres/wal/wal-header.ts';
import { buildDataReplacement, readControlData, withOtherSiteClient } from '../commands/base-backup.ts';
import { createUserDirectory } from '../commands/data-folders.ts';
import { writeStandbyFiles } from '../commands/standby-files.ts';
import { findOwnHost, type Site } from '../config/site.ts';
import { rewindMarkFile, stateFolder } from '../paths.ts';
import { takeSteps } from '../site/steps.ts';
import { removeRewindMarks } from './rewind-mark.ts';
import { megabyte } from '../../lib/units/size.ts';

const dayMs = 86_400_000;
const listingMs = 300_000;

/**
 * How long a rewind waits for the new primary's first checkpoint, in ms. Until that checkpoint, pg_rewind may not see
 * the new timeline. The checkpoint may take most of checkpoint_timeout, which is 5 minutes by default.
 */
const checkpointWaitMs = 600_000;

/**
 * Rewinds this site's data with pg_rewind, with the other site as the source. Returns false, without running the
 * rewind, if the dry run of pg_rewind fails.
 */
export async function rewindSite(site: Site): Promise<boolean> {
  const { data, programs } = site.spec.postgres;
  const where = { pgctl: `${programs}/pg_ctl`, data };
  const major = Number(readFirstLine(`${data}/PG_VERSION`, 16) ?? 0);
  await runCrashRecoveryIfNeeded(site);
  const run = (argv: Argv): Promise<Result> => {
    const end = monotonicMs() + checkpointWaitMs;
    const limits = { psql: `${programs}/psql`, major, checkpointMs: () => end - monotonicMs(), timeoutMs: () => dayMs };
    return withOtherSiteClient(site, (other) => runRewind(other, argv, limits));
  };
  const dry = await run(rewindDryRunArgv(where, 'database'));
  const found = parseRewindDryRun(dry);
  if (found === undefined) {
    if (isTransientFailure(dry)) expectSuccess('pg_rewind', dry);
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

/** Runs crash recovery on a server that was not shut down cleanly, because pg_rewind requires a clean shutdown. */
async function runCrashRecoveryIfNeeded(site: Site): Promise<void> {
  const { data } = site.spec.postgres;
  const { state } = await readControlData(site, data);
  const { isStandby, options } = asServiceUser(site.user, () => ({
    isStandby: exists(`${data}/standby.signal`),
    options: readText(`${data}/postmaster.opts`) ?? '',
  }));
  if (state === 'shut down' || state === 'shut down in recovery') return;
  // Single-user mode refuses a standby.
  if (isStandby) {
    await takeSteps([{ do: 'start server' }, { do: 'stop server' }], site);
    return;
  }
  const config = /config_file=([^"\s]+)/.exec(options)?.[1] ?? `${data}/postgresql.conf`;
  const note = await recoverInSingleUserMode(buildDataReplacement(site), { data, config, timeoutMs: dayMs });
  if (note !== '') site.log(['WARNING', note]);
}

export type Divergence = { readonly at: Lsn; readonly timeline: number; readonly text: string };

/**
 * Parses the output of `pg_rewind --dry-run`. Returns where the timelines diverge; undefined if no rewind is possible.
 */
export function parseRewindDryRun({ code, stdout, stderr }: Result): Divergence | 'not needed' | undefined {
  const output = `${stdout}\n${stderr}`;
  if (code !== 0) return undefined;
  if (output.includes('no rewind required')) return 'not needed';
  const [, text = '', timeline = ''] = /diverged at WAL location (\S+) on timeline (\d+)/.exec(output) ?? [];
  const at = parseLsn(text);
  return at === undefined ? undefined : { at, timeline: Number(timeline), text };
}

/**
 * Returns the WAL segments in a directory, except recycled files. A recycled file has the name of a future segment, but
 * old content.
 */
export function listNonRecycledSegments(folder: string): readonly string[] {
  const beginning = (name: string) => readByteRange(join(folder, name), { from: 0, to: walHeaderBytes });
  return listDirectory(folder).filter((name) => isSegmentName(name) && matchesSegmentName(name, beginning(name)));
}

export const listOwnSegments = ({ spec, user }: Site): readonly string[] =>
  asServiceUser(user, () => listNonRecycledSegments(`${spec.postgres.data}/pg_wal`));

/**
 * A repeated attempt continues the copy of its divergence. Copies without one may differ in segments of the same name,
 * so each is new.
 */
export function nameKeptFolder(data: string, divergence: Divergence | undefined): string {
  const prefix = `${buildDataPaths(data).data}.cfha-kept`;
  if (divergence !== undefined) return `${prefix}-${divergence.timeline}-${divergence.text.replace('/', '_')}`;
  let number = 1;
  while (exists(`${prefix}-all-${number}`)) number += 1;
  return `${prefix}-all-${number}`;
}

/**
 * Copies the WAL after the divergence, or else all WAL, into a directory next to the data directory. Returns the path
 * of the copy.
 */
export async function preserveWal(site: Site, divergence?: Divergence): Promise<string> {
  const { data } = site.spec.postgres;
  const { at, timeline, text } = divergence ?? { at: 0n, timeline: 0, text: '0/0' };
  // Without a divergence all segments are copied, so damaged data need no control file.
  const { segmentBytes } =
    divergence === undefined ? { segmentBytes: 16 * megabyte } : await readControlData(site, data);
  const folder = asServiceUser(site.user, () => nameKeptFolder(data, divergence));
  const first = buildSegmentName(timeline, at, segmentBytes);
  if (!asServiceUser(site.user, () => exists(folder))) createUserDirectory(folder, site.user);
  const segments = listOwnSegments(site).filter((one) => one >= first);
  copySegments(segments, { from: join(data, 'pg_wal'), to: folder, user: site.user });
  const kept = asServiceUser(site.user, () => listDirectory(folder)).length;
  if (kept === 0)
    throw new OperationalError(
      `${data}/pg_wal has no WAL after ${text}, so the WAL that a rewind would discard cannot be preserved: the data are unchanged. Move the data directory away, then run cfha rejoin ${site.spec[site.site].host}`,
    );
  const list = await listCommits(site, divergence, segmentBytes);
  const discarded = summarizeKeptWal({ node: findOwnHost(site).host, folder, isSynchronous: false, list });
  const warning = recordKeptWal(discarded, site.user);
  if (warning !== '') site.log(['WARNING', warning]);
  site.log(['INFO', `The rejoin discards ${describeDiscardedWal(discarded)}`]);
  return folder;
}

async function listCommits(site: Site, divergence: Divergence | undefined, segmentBytes: number): Promise<CommitList> {
  if (divergence === undefined) return { transactions: [], incomplete: 'the divergence is unknown' };
  const { data, programs } = site.spec.postgres;
  const { timeline, at: from } = divergence;
  const run = (argv: Argv): Promise<Result> => execAs(site.user, site.exec)({ argv, timeoutMs: listingMs });
  const argv = printTransactionsArgv({ pgctl: `${programs}/pg_ctl`, data }, { timeline, from });
  return parseOpenCommitList(await runWaldump(run, argv, () => [buildSegmentName(timeline, from, segmentBytes)]));
}
