// Runs `cfha wal archive %p %f` and `cfha wal restore %f %p`. PostgreSQL calls these commands for every WAL file, so
// they must start fast. Like the resource agent, they are part of the executable's V8 startup snapshot, and load no
// modules.
import { hostname } from 'node:os';
import type { ArchiveCommandArguments } from './archive.ts';
import { archiveWithBacklog } from './backlog.ts';
import type { WalFileCommand } from './command-line.ts';
import { cleanLine, cleanLines } from '../../lib/host/foreign-text.ts';
import { primaryHistoryVariable } from '../../lib/postgres/wal/timeline-fit.ts';
import { nodeFileSystem, type FileSystem } from './disk.ts';
import { ExpectedError, formatError, type WalOutcome } from './outcome.ts';
import { readRequestingServer, type RequestingServer } from './archive-contents/histories.ts';
import { restoreFromEitherArchive } from './mirror.ts';
import { restoreFile, type RestoreRequest } from './restore.ts';
import { readWalSettings, settingsFile } from './settings.ts';

/** Runs the command and returns its exit code. Prints at most one line, which appears in PostgreSQL's log. */
export function runWalFileCommand(call: WalFileCommand, disk: FileSystem = nodeFileSystem): number {
  const { code, says } = transferWalFile(call, disk);
  if (says !== undefined) process.stderr.write(cleanLines(`cfha wal ${call.action}: ${cleanLine(says, 2000)}\n`));
  return code;
}

function transferWalFile(
  { action, arguments: [first, second], mirror, ...options }: WalFileCommand,
  disk: FileSystem,
): WalOutcome {
  const standby = isCalledByStandby(disk);
  try {
    if (process.geteuid?.() === 0)
      throw new ExpectedError(
        'run cfha wal as the service user: PostgreSQL cannot read files that root writes into the archive',
      );
    const archive = selectArchive(options, disk);
    const writer = `${hostname()}.${process.pid}`;
    if (action === 'archive') return archiveWithBacklog({ ...archive, path: first, name: second, writer }, disk);
    return restoreRequestedFile({ name: first, path: second, directory: archive.directory, standby }, mirror, disk);
  } catch (error) {
    return { code: action === 'archive' || standby ? 1 : 255, says: formatError(error) };
  }
}

/**
 * Returns true if the current directory is the data directory of a standby. Any running server without recovery.signal
 * counts as a standby too, because a promotion removes standby.signal, and then requests one more history file. If that
 * server did not count, an unreadable archive would cause exit code 255, which would abort the promotion.
 */
function isCalledByStandby(disk: FileSystem): boolean {
  return (
    disk.existsSync('standby.signal') || (disk.existsSync('postmaster.pid') && !disk.existsSync('recovery.signal'))
  );
}

function restoreRequestedFile(request: RestoreRequest, mirror: string | undefined, disk: FileSystem): WalOutcome {
  const { standby } = request;
  if (mirror === undefined) return restoreFile({ ...request, requester: findRequestingServer(standby, disk) }, disk);
  // PostgreSQL runs restore_command in its data directory.
  const data = standby || disk.existsSync('recovery.signal') ? '.' : undefined;
  return restoreFromEitherArchive({ ...request, mirror, data }, disk);
}

/**
 * Returns the standby that requests a file; undefined for a point-in-time recovery. A point-in-time recovery gets every
 * file, because an administrator has chosen its timeline.
 */
function findRequestingServer(standby: boolean, disk: FileSystem): RequestingServer | undefined {
  return standby ? readRequestingServer(disk, process.env[primaryHistoryVariable]) : undefined;
}

/** The settings describe their own archive, so they are not read if an option names the directory. */
function selectArchive(
  options: Pick<WalFileCommand, 'directory' | 'compression'>,
  disk: FileSystem,
): Pick<ArchiveCommandArguments, 'directory' | 'compression'> {
  const { directory, compression } = options.directory === undefined ? readWalSettings(disk) : options;
  if (directory === undefined)
    throw new ExpectedError(
      `no archive directory is configured: set directory = … in ${settingsFile}, or use --directory`,
    );
  return { directory, compression: options.compression ?? compression };
}
