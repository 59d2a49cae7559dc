// Runs pg_rewind, which makes a former primary's data equal to the new primary's and copies only changed blocks.
// https://www.postgresql.org/docs/current/app-pgrewind.html The two callers, the resource agent and `cfha sites`,
// prepare for a rewind differently. The agent saves copies of pg_control and of all WAL that pg_rewind reads, so that
// an interrupted rewind can start again. `cfha sites` saves only the WAL that the new primary lacks; after an
// interrupted rewind, it replaces the data by a base backup.
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { copyFile } from '../../host/files/disk.ts';
import type { User } from '../../host/identity.ts';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { needsCheckpointForRewind, waitForCheckpoint } from '../server/promotion-checkpoint.ts';
import type { ServiceClient } from '../client/libpq/service-file.ts';
import { findLackOfRoom } from './disk-space.ts';
import { extractErrors } from '../client/libpq/stderr.ts';
import { parseLsn, type Lsn } from '../wal/lsn.ts';

type RewindTarget = { readonly pgctl: string; readonly data: string };

/**
 * Returns the command that runs pg_rewind. `service`: the name of the connection in a service file. The connection
 * parameters are not arguments, because every user can read a command line.
 */
export function rewindArgv({ pgctl, data }: RewindTarget, service: string): Argv {
  return [`${dirname(pgctl)}/pg_rewind`, '-D', data, `--source-server=service=${service}`, '--progress'];
}

/**
 * Returns the command that runs pg_rewind with --dry-run, which changes no data. The command prints the last common
 * checkpoint.
 */
export function rewindDryRunArgv(where: RewindTarget, service: string): Argv {
  return [...rewindArgv(where, service), '--dry-run'];
}

/**
 * True once pg_rewind has read the WAL and compared the files. A dry run then only fetches the data, and discards them.
 */
export const hasPlannedRewind = (stderr: string): boolean => /^pg_rewind: need to copy \d+ MB/m.test(stderr);

const openAllFilesSql = `with recursive files (path, is_directory) as (
 select '.', true union all
 select path || '/' || name, (pg_stat_file(path || '/' || name, true)).isdir
 from files, pg_ls_dir(case when is_directory then path end, true, false) as name)
select count(pg_read_binary_file(path, 0, 1, true)) from files where not is_directory`;

/** Returns the command that fails unless the primary lets this role read each of its files. */
export function openAllFilesArgv(psql: string, service: string): Argv {
  return [psql, '-XAtq', '-d', `service=${service}`, '-c', openAllFilesSql];
}

/**
 * Returns the last common checkpoint of both servers, from the output of pg_rewind. pg_rewind reads all WAL of the
 * former primary after that checkpoint to find the changed blocks.
 */
export function parseLastCommonCheckpoint({ code, stdout, stderr }: Result): {
  readonly at: Lsn;
  readonly timeline: number;
} {
  const output = `${stdout}\n${stderr}`;
  const [, text = '', timeline = ''] = /last common checkpoint at (\S+) on timeline (\d+)/.exec(output) ?? [];
  const at = parseLsn(text);
  if (code !== 0 || at === undefined) throw new OperationalError(`pg_rewind: ${extractErrors(stderr)}`);
  return { at, timeline: Number(timeline) };
}

/** Messages of libpq and of the operating system, in the C locale. */
const transientErrors = [
  /could not connect|connection to (the )?server/,
  // PostgreSQL 13 prints a refused or unanswered login without a word about the connection.
  /fatal: (FATAL: |timeout expired)/,
  /could not (receive data from|send data to) server/,
  /server closed|terminating connection/,
  /SSL SYSCALL|SSL connection has been closed/,
  /No space left/,
];

/** Returns true if a failed pg_rewind may succeed at a second attempt, as after a lost connection or a full disk. */
export function isTransientFailure({ stderr, failure }: Result): boolean {
  return failure !== undefined || transientErrors.some((pattern) => pattern.test(stderr));
}

/** Returns the segment of the local pg_wal that a failed pg_rewind has missed; undefined after any other result. */
export function findSegmentMissingForRewind({ code, stderr }: Result): string | undefined {
  return code === 0 ? undefined : /could not open file ".*\/pg_wal\/([0-9A-F]{24})": No such file/.exec(stderr)?.[1];
}

/**
 * Returns the command that recovers a crashed server in single-user mode. With empty input, the server then shuts down.
 * `settings`: texts of the form NAME=VALUE.
 */
export function singleUserArgv({ pgctl, data }: RewindTarget, config: string, settings: readonly string[] = []): Argv {
  const options = [`config_file=${config}`, ...settings].flatMap((setting) => ['-c', setting]);
  return [`${dirname(pgctl)}/postgres`, '--single', '-D', data, ...options, 'template1'];
}

type RewindOptions = {
  readonly psql: string;
  /** The major version of PostgreSQL. */
  readonly major: number | undefined;
  /** Returns how long to wait for a checkpoint of the primary, in ms. */
  readonly checkpointMs: () => number;
  readonly timeoutMs: () => number;
  /** Receives pg_rewind's standard error as it arrives, which has the progress reports. */
  readonly follow?: (text: string) => void;
};

/**
 * Runs pg_rewind or its dry run. Up to version 15, first waits for the primary's checkpoint after its promotion: before
 * that, pg_rewind would read an outdated timeline from the primary (promotion-checkpoint.ts).
 */
export async function runRewind(
  primary: ServiceClient,
  argv: Argv,
  { psql, major, checkpointMs, timeoutMs, follow }: RewindOptions,
): Promise<Result> {
  if (needsCheckpointForRewind(major)) await waitForCheckpoint(primary, { psql, left: checkpointMs });
  return primary.run(argv, { timeoutMs: timeoutMs(), ...(follow === undefined ? {} : { onErrorOutput: follow }) });
}

/**
 * Copies WAL segments between two directories of the service user. Each copy is atomic. Throws `OperationalError` if
 * they do not fit.
 */
export function copySegments(
  names: readonly string[],
  { from, to, user }: { readonly from: string; readonly to: string; readonly user: User },
): void {
  const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const lack = asServiceUser(user, () => {
    const bytes = names.reduce((sum, name) => sum + sizeOf(join(from, name)) - sizeOf(join(to, name)), 0);
    return bytes > 0 ? findLackOfRoom(to, bytes) : undefined;
  });
  if (lack !== undefined) throw new OperationalError(`for a copy of the WAL, ${lack}`);
  for (const name of names) asServiceUser(user, () => copyFile(join(from, name), join(to, name), user));
}
