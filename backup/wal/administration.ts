// Runs the commands cfha wal prune, cfha wal status and cfha wal init.
import { performUnattended, type UnattendedChange } from '../../lib/command/unattended.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readFreeBytes } from '../../lib/host/files/tree.ts';
import { becomeUser, findUser } from '../../lib/host/identity.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { readVersionRefusal } from '../../lib/postgres/known-version.ts';
import { queryServerWalState } from './server-query.ts';
import { nodeFileSystem } from './disk.ts';
import { readBackupCatalog } from './archive-contents/backups.ts';
import { readArchivedHistory } from './archive-contents/lineage.ts';
import { isSegmentFile, listArchive, type ArchiveListing } from './archive-contents/listing.ts';
import { markFileName, readArchiveMark } from './archive-contents/mark.ts';
import { readStoredHeader } from './archive-contents/stored-file.ts';
import type { ServerWalState } from './required-wal.ts';
import { ExpectedError, formatError } from './outcome.ts';
import { formatNothingPrunedJson, formatPruningJson, formatPruningText } from './prune/pruning-text.ts';
import { readWalSettings, settingsFile, type WalSettings } from './settings.ts';
import { buildWalStatus, formatWalStatus } from './status.ts';
import {
  initArchive,
  inspectArchive,
  writeStandbyNote,
  planPruning,
  recordLabelledSince,
  removeArchivedFiles,
} from './archive-changes.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { regionFileAdvice } from '../../lib/region-variable.ts';

type DirectoryOptions = { readonly directory: string | undefined; readonly data: string | undefined };
type ReportOptions = DirectoryOptions & { readonly json: boolean };
type PruneOptions = ReportOptions & { readonly keepDays: number | undefined; readonly dryRun: boolean };

/**
 * Runs `cfha wal prune`. Exit code 0: the archive is pruned, or this node is not the primary. Exit code 1: an error,
 * after which files may remain.
 */
export function walPruneCommand(options: PruneOptions, output: Output): Promise<number> {
  return reportErrors('prune', output, async () => {
    const settings = await readSettingsAndSwitchUser(options);
    expectKnownData(settings.data);
    const answer = await queryServerWalState(settings);
    if ('silent' in answer)
      throw new ExpectedError(
        `the PostgreSQL server on this node does not answer (${answer.silent}); nothing was removed`,
      );
    const { keepDays = settings.keepDays, dryRun, json } = options;
    const { text, apply } =
      'absent' in answer
        ? { text: formatNothingPruned(`${answer.absent}: nothing to do`, json) }
        : preparePruning({ ...settings, keepDays }, answer.server, options);
    const print = (): void => output.out(text);
    const run = (): 0 => {
      apply?.();
      print();
      return 0;
    };
    return performUnattended({ plan: () => ({ print }), run }, { plan: dryRun, json }, output);
  });
}

type SettingsWithDirectory = WalSettings & { readonly directory: string };

/**
 * Returns the report, and the work: the primary removes the WAL that is no longer needed, and a standby notes what it
 * needs.
 */
function preparePruning(settings: SettingsWithDirectory, server: ServerWalState, { dryRun, json }: PruneOptions) {
  const { directory } = settings;
  if (server.inRecovery)
    return {
      text: formatNothingPruned('this node is a standby; only the primary prunes the archive', json),
      apply: () => writeStandbyNote(directory, server),
    };
  const pruning = planPruning(directory, server, { ...settings, dryRun });
  if ('refused' in pruning) throw new ExpectedError(`${pruning.refused}; nothing was removed`);
  return {
    text: (json ? formatPruningJson : formatPruningText)(pruning, { directory, dryRun }),
    apply: () => {
      removeArchivedFiles(directory, pruning.remove, pruning.parts);
      recordLabelledSince(directory, server);
    },
  };
}

const formatNothingPruned = (says: string, json: boolean): string =>
  json ? formatNothingPrunedJson(says) : `${says}\n`;

/**
 * Runs `cfha wal status`. Exit code 0: the archive is healthy; 1: it cannot be read; 3: an administrator has to repair
 * something.
 */
export function walStatusCommand(options: ReportOptions, output: Output): Promise<number> {
  return reportErrors('status', output, async () => {
    const settings = await readSettingsAndSwitchUser(options);
    const { directory } = settings;
    const { systemId } = readArchiveMark(nodeFileSystem, directory);
    const answer = await queryServerWalState(settings);
    const listing = listArchive(directory);
    const status = buildWalStatus({
      directory,
      listing,
      segmentBytes: findSegmentBytes(directory, listing),
      freeBytes: readFreeBytes(directory),
      catalog: readBackupCatalog(directory),
      history: readArchivedHistory(
        nodeFileSystem,
        directory,
        'server' in answer && answer.server.systemId === systemId
          ? answer.server.timeline
          : findNewestTimeline(listing),
      ),
      nowMs: timeOfDayMs(),
      server: 'server' in answer ? answer.server : { silent: 'silent' in answer ? answer.silent : answer.absent },
    });
    output.out(options.json ? `${JSON.stringify(status)}\n` : formatWalStatus(status));
    return status.code;
  });
}

/**
 * Returns the newest timeline with an archived segment. A restore cannot reach a timeline that has only its history
 * file.
 */
function findNewestTimeline({ files }: ArchiveListing): number {
  return files.reduce((newest, { wal }) => (wal.kind === 'segment' ? Math.max(newest, wal.timeline) : newest), 1);
}

/**
 * Returns the size of a WAL segment, from the first valid header in the archive; PostgreSQL's default if there is none.
 */
export function findSegmentBytes(directory: string, { files }: ArchiveListing): number {
  for (const { name } of files.filter(isSegmentFile)) {
    const header = readStoredHeader(nodeFileSystem, `${directory}/${name}`);
    if (header !== undefined) return header.segmentBytes;
  }
  return 16 * 1024 * 1024;
}

/** Runs `cfha wal init`. Exit code 0: the directory is now the archive of this database cluster; 1: after an error. */
export function walInitCommand(options: ReportOptions & { readonly plan: boolean }, output: Output): Promise<number> {
  return reportErrors('init', output, async () => {
    const { directory, data } = await readSettingsAndSwitchUser(options);
    if (data === undefined)
      throw new ExpectedError(`no data directory is configured: set data = … in ${settingsFile}, or use --data`);
    expectKnownData(data);
    const change: UnattendedChange = {
      plan: () => {
        const { systemId, found } = inspectArchive(directory, data);
        const role = `the archive of system ${systemId}`;
        return found
          ? { nothing: `${directory} is ${role}` }
          : { plan: [`write ${directory}/${markFileName}, which marks ${role}`] };
      },
      run: (report) => {
        const { mark, made } = initArchive(directory, data);
        const says = `${directory} is ${made ? 'now ' : ''}the archive of system ${mark.systemId} (${mark.id})`;
        report('end', { code: 0, directory, made, ...mark }, says);
        return 0;
      },
    };
    return performUnattended(change, options, output);
  });
}

function expectKnownData(data: string | undefined): void {
  const refusal = data === undefined ? undefined : readVersionRefusal(data);
  if (refusal !== undefined) throw new ExpectedError(refusal);
}

/** Reads the settings, which the command's options override, and changes this process to the service user. */
async function readSettingsAndSwitchUser({ directory, data }: DirectoryOptions): Promise<SettingsWithDirectory> {
  const file = readWalSettings(nodeFileSystem);
  const settings = { ...file, ...(data === undefined ? {} : { data }), directory: directory ?? file.directory };
  if (settings.directory === undefined)
    throw new ExpectedError(
      `no archive directory is configured: add postgres.archive to the region file; without a region, set directory = … in ${settingsFile}, or use --directory. ${regionFileAdvice}`,
    );
  const user = await findUser(settings.user, createSpawnExec());
  if (user === undefined)
    throw new ExpectedError(
      `the service user ${settings.user} does not exist on this node: correct user = … in ${settingsFile}`,
    );
  if (!becomeUser(user)) throw new ExpectedError(`run cfha wal as root or as ${settings.user}`);
  return { ...settings, directory: settings.directory };
}

async function reportErrors(name: string, { err }: Output, work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    err(`cfha wal ${name}: ${formatError(error)}\n`);
    return 1;
  }
}
