// Runs pg_rewind, and finds out beforehand whether it can succeed.
import { join } from 'node:path';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { deleteFile, exists, renameFile, replaceFile } from '../../../lib/host/files/disk.ts';
import type { Argv, Result } from '../../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { expectSuccess, extractErrors } from '../../../lib/postgres/client/libpq/stderr.ts';
import { findLackOfRoom } from '../../../lib/postgres/data/disk-space.ts';
import {
  findSegmentMissingForRewind,
  hasPlannedRewind,
  isTransientFailure,
  openAllFilesArgv,
  parseLastCommonCheckpoint,
  rewindDryRunArgv,
  runRewind,
} from '../../../lib/postgres/data/rewind.ts';
import { needsCheckpointForRewind, requestCheckpoint } from '../../../lib/postgres/server/promotion-checkpoint.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { expandRestoreCommand } from '../../../lib/postgres/wal/restore-command.ts';
import { shiftSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import { findRewindObstacle } from '../../../lib/node/data/replace-data.ts';
import { timeLeftMs, type ActionContext } from '../../context.ts';
import { readControlData } from '../../look/control-file.ts';
import { describeComparedServers, findMissingSegmentAt } from '../../look/divergence.ts';
import { killLeftoverPrograms, withPrimaryClient } from '../../look/primary-connection.ts';
import { buildDataReplacement, querySourceSize, runRejoinProgram } from '../../look/rejoin-facts.ts';
import { findUnwritableFileError } from '../node-files.ts';
import { describeProgramExit } from '../outcome.ts';
import { createProgressWriter } from '../rejoin-progress.ts';

/**
 * Returns the paths of pg_ctl and of the data directory, from which the command lines of pg_rewind and pg_waldump are
 * built.
 */
export const getRewindTarget = ({ call: { parameters: p } }: ActionContext) => ({ pgctl: p.pgctl, data: p.pgdata });

export const runPgRewind = (context: ActionContext, argv: Argv, follow?: (text: string) => void): Promise<Result> =>
  withPrimaryClient(context, (primary) =>
    runRewind(primary, argv, {
      psql: context.call.parameters.psql,
      major: context.call.serverMajor,
      checkpointMs: () => context.deadline - monotonicMs(),
      timeoutMs: () => timeLeftMs(context),
      ...(follow === undefined ? {} : { follow }),
    }),
  );

/** `at`: the checkpoint after which a rewind needs all WAL. `noRewind`: why no rewind is possible. */
export type RewindStart = { readonly at?: Lsn; readonly noRewind?: string };

/** Finds out by a dry run of pg_rewind whether a rewind is possible, and from which checkpoint it needs WAL. */
export async function findRewindStart(fork: Lsn, context: ActionContext): Promise<RewindStart> {
  // Before PostgreSQL 15, the dry run waits minutes for a busy primary's checkpoint. The status must show a rewind
  // meanwhile.
  await createProgressWriter('rewind', context).settled();
  const { dry, unfetched } = await runDryWithArchive(context);
  if (dry.code !== 0) return { noRewind: `${unfetched ?? ''}${describePermanentFailure(dry)}` };
  const noRewind =
    (await findUnwritableFileError(context)) ??
    (await findWalMissingForRewind(fork, context)) ??
    (await findVolumeObstacle(context));
  return noRewind === undefined ? { at: parseLastCommonCheckpoint(dry).at } : { noRewind };
}

/**
 * A whole dry run fetches as much as the rewind, including all of the primary's pg_wal. That transfer only shows
 * whether the primary can read its files. If a query has shown that, the dry run is ended before the transfer.
 */
async function runDry(context: ActionContext): Promise<Result> {
  const { code } = await withPrimaryClient(context, (primary) =>
    primary.run(openAllFilesArgv(context.call.parameters.psql, 'database'), { timeoutMs: timeLeftMs(context) / 2 }),
  );
  const seen: { stderr: string; ending?: Promise<void> } = { stderr: '' };
  const result = await runPgRewind(context, rewindDryRunArgv(getRewindTarget(context), 'database'), (text) => {
    seen.stderr += text;
    if (code === 0 && hasPlannedRewind(seen.stderr)) seen.ending ??= killLeftoverPrograms(context);
  });
  await seen.ending;
  return seen.ending === undefined || result.code === 1
    ? result
    : { code: 0, stdout: result.stdout, stderr: seen.stderr };
}

/**
 * Starts the checkpoint that pg_rewind needs on the primary. Returns a note if that has failed: the dry run then tries
 * again.
 */
export function hastenPrimaryCheckpoint(context: ActionContext): Promise<string> {
  if (!needsCheckpointForRewind(context.call.serverMajor)) return Promise.resolve('');
  const options = { psql: context.call.parameters.psql, left: () => Math.min(10_000, timeLeftMs(context)) };
  return withPrimaryClient(context, (primary) => requestCheckpoint(primary, options)).then(
    () => '',
    (error: unknown) => `no early checkpoint on the primary: ${formatErrorMessage(error)}`,
  );
}

/**
 * Repeats the dry run while it misses a segment that the WAL archive has. A checkpoint after the divergence removes
 * such segments. pg_rewind's own option for that cannot read a configuration outside the data directory before
 * PostgreSQL 15. Each round fetches twice as many neighbours, so that a long range needs few dry runs. `unfetched`: why
 * the archive did not help.
 */
async function runDryWithArchive(
  context: ActionContext,
): Promise<{ readonly dry: Result; readonly unfetched?: string }> {
  for (let reach = 0; ; reach = 2 * reach + 1) {
    const dry = await runDry(context);
    const missing = findSegmentMissingForRewind(dry);
    if (missing === undefined || context.call.parameters.restore_command.trim() === '') return { dry };
    const { segmentBytes } = await readControlData(context);
    const failure = await fetchSegment(missing, segmentBytes, context);
    if (failure !== undefined) return { dry, unfetched: `${missing} was not fetched from the archive (${failure}): ` };
    for (const direction of [-1, 1])
      await fetchNeighbours(missing, { reach: direction * reach, segmentBytes }, context);
  }
}

/**
 * Fetches the `reach` segments after a segment, or with a negative number before it. Stops at the first one that it
 * cannot fetch.
 */
async function fetchNeighbours(
  name: string,
  { reach, segmentBytes }: { readonly reach: number; readonly segmentBytes: number },
  context: ActionContext,
): Promise<void> {
  for (let distance = 1; distance <= Math.abs(reach); distance++) {
    const neighbour = shiftSegmentName(name, Math.sign(reach) * distance, segmentBytes);
    if (neighbour === undefined || (await fetchSegment(neighbour, segmentBytes, context)) !== undefined) return;
  }
}

/** Fetches a segment into pg_wal with restore_command. Returns why it has not; undefined if it has. */
async function fetchSegment(name: string, segmentBytes: number, context: ActionContext): Promise<string | undefined> {
  const { user, call } = context;
  const { pgdata, restore_command: command } = call.parameters;
  const wal = join(pgdata, 'pg_wal');
  const part = 'pg_wal/RECOVERYXLOG';
  const obstacle = asServiceUser(user, () => {
    deleteFile(join(pgdata, part));
    return exists(join(wal, name)) ? 'pg_wal has it' : findLackOfRoom(wal, segmentBytes);
  });
  if (obstacle !== undefined) return obstacle;
  // shellcheck disable=all -- the administrator's restore_command
  const argv = ['env', '-C', pgdata, 'sh', '-c', expandRestoreCommand(command, name, part)] as const;
  // The time limit is long enough for a transfer at 1 MB/s.
  const result = await runRejoinProgram(context, argv, Math.min(60_000 + segmentBytes / 1000, timeLeftMs(context)));
  if (result.code !== 0) return `restore_command: ${describeProgramExit(result)}`;
  return asServiceUser(user, () => {
    if (!exists(join(pgdata, part))) return 'restore_command has written no file';
    replaceFile(join(wal, 'archive_status', `${name}.done`), '', { ...user, mode: 0o600 });
    renameFile(join(pgdata, part), join(wal, name));
    return undefined;
  });
}

/**
 * Returns an error message if the primary lacks WAL that a rewound server needs to start. Returns undefined if
 * restore_command is set, because the WAL archive may have that WAL.
 */
async function findWalMissingForRewind(fork: Lsn, context: ActionContext): Promise<string | undefined> {
  return context.call.parameters.restore_command === ''
    ? findMissingSegmentAt(describeComparedServers(context), fork)
    : undefined;
}

/** Returns why this node cannot hold the primary's tablespaces, or what the primary has gained; undefined if it can. */
async function findVolumeObstacle(context: ActionContext): Promise<string | undefined> {
  const source = await querySourceSize(context, timeLeftMs(context));
  return findRewindObstacle(buildDataReplacement(context), source);
}

/**
 * Returns the error message of a failed pg_rewind, if the failure is permanent. Throws if another attempt may succeed:
 * the primary did not answer, or pg_rewind was killed.
 */
export function describePermanentFailure(result: Result): string {
  if (isTransientFailure(result)) expectSuccess('pg_rewind', result);
  return extractErrors(result.stderr);
}
