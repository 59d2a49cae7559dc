// Executes the steps that make a former primary a standby again, by pg_rewind or a base backup. docs/decisions/0008.
import { basename, dirname, join } from 'node:path';
import { recordFolder } from '../../lib/changes/marks.ts';
import { haveCommitsWaited } from '../records/commit-wait.ts';
import { recordKeptWal, summarizeKeptWal } from '../../lib/loss/kept-wal.ts';
import { hasSameBytes } from '../../lib/host/files/bounded-read.ts';
import { copyFile, makeDirectory, listDirectory, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import type { ControlData } from '../../lib/postgres/data/controldata.ts';
import { parseLsn } from '../../lib/postgres/wal/lsn.ts';
import { moveTablespacesForRewind } from '../../lib/node/data/replace-data.ts';
import { recoverInSingleUserMode } from '../../lib/node/data/single-user-recovery.ts';
import { copySegments, rewindArgv } from '../../lib/postgres/data/rewind.ts';
import { buildSegmentName, type WalSpan } from '../../lib/postgres/wal/timeline-history.ts';
import { isSegmentName, selectSegments } from '../../lib/postgres/wal/wal-files.ts';
import { parseCommitList, printTransactionsArgv, runWaldump, type CommitList } from '../../lib/postgres/wal/waldump.ts';
import { readControlData } from '../look/control-file.ts';
import { takeBaseBackup, putBaseBackupInPlace, deleteOldData } from './base-backup.ts';
import { restoreNodeFiles, saveNodeFiles } from './node-files.ts';
import { buildDataReplacement, buildPreservedWalPath, querySourceSize } from '../look/rejoin-facts.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { type StepOutcome, type NamedStep } from './outcome.ts';
import { killLeftoverPrograms } from '../look/primary-connection.ts';
import {
  describePermanentFailure,
  findRewindStart,
  getRewindTarget,
  hastenPrimaryCheckpoint,
  runPgRewind,
  type RewindStart,
} from './rewind/dry-run.ts';
import { withRecoveryRecord } from './rewind/recovery-progress.ts';
import { keepUnarchivedWal, markPrimarysWalArchived } from './rewind/unarchived-wal.ts';
import { createProgressWriter } from './rejoin-progress.ts';
import {
  readPreservedWalRecord,
  removePreservedWalRecord,
  writePreservedWalRecord,
  type PreservedWalRecord,
} from '../records/rewind.ts';
import { makeTmpdir } from '../records/tmpdir.ts';
import { describeStep } from '../steps.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { countCancelledCommits } from '../../lib/postgres/server/cancelled-commits.ts';

type RejoinStep = NamedStep<
  | 'recover server'
  | 'preserve diverged WAL'
  | 'keep unarchived WAL'
  | 'rewind'
  | 'take base backup'
  | 'put base backup in place'
  | 'remove old data'
>;

/** Executes one step of a rewind or clone. Programs that a killed agent has left running are ended first. */
export async function executeRejoinStep(step: RejoinStep, context: ActionContext): Promise<StepOutcome> {
  try {
    await killLeftoverPrograms(context);
    if (step.do === 'remove old data') return await tryRemoveOldData(step, context);
    if (step.do === 'preserve diverged WAL') return await preserveDivergedWal(step, context);
    return joinNotes(await performRejoinStep(step, context));
  } catch (error) {
    const message = formatErrorMessage(error);
    return { failed: { code: 'REJOIN_FAILED', step: describeStep(step), message } };
  }
}

function joinNotes(notes: readonly string[]): StepOutcome {
  const what = notes.filter(Boolean).join('; ').replaceAll('\n', '; ');
  return what === '' ? {} : { remark: { code: 'REJOIN_NOTE', what } };
}

/** Returns what an administrator must know about the step. Empty texts are ignored. */
async function performRejoinStep(
  step: Exclude<RejoinStep, { do: 'remove old data' | 'preserve diverged WAL' }>,
  context: ActionContext,
): Promise<readonly string[]> {
  switch (step.do) {
    case 'recover server':
      return recoverDuringCheckpoint(context);
    case 'keep unarchived WAL':
      return [await keepUnarchivedWal(parseLsn(step.end) ?? 0n, context)];
    case 'rewind':
      return [await rewindData(step.folder, context)];
    case 'take base backup':
      await takeBaseBackup(step, context);
      return [];
    case 'put base backup in place':
      return [await putBaseBackupInPlace(context)];
  }
}

/**
 * Removes the old data that a base backup has replaced. The removal can fail, for example if root owns some of the
 * files. A failure is only a warning, because the new data are complete.
 */
async function tryRemoveOldData(step: NamedStep<'remove old data'>, context: ActionContext): Promise<StepOutcome> {
  try {
    await deleteOldData(context);
    return {};
  } catch (error) {
    return { remark: { code: 'STEP_FAILED', step: describeStep(step), message: (error as Error).message } };
  }
}

/** Both servers have many pages to write before a rewind, so they do that at the same time. */
async function recoverDuringCheckpoint(context: ActionContext): Promise<readonly string[]> {
  const checkpoint = hastenPrimaryCheckpoint(context);
  return [await runCrashRecovery(context).finally(() => checkpoint), await checkpoint];
}

/**
 * Brings the data of a crashed server to a clean shutdown, which pg_rewind needs. Does nothing after a clean shutdown.
 */
async function runCrashRecovery(context: ActionContext): Promise<string> {
  const { pgdata, config, start_opt: options } = context.call.parameters;
  const control = await readControlData(context);
  if (control.state === 'shut down') return '';
  // standby.signal is deleted, because the crash recovery runs in single-user mode. In that mode PostgreSQL refuses to
  // start with that file.
  asServiceUser(context.user, () => {
    deleteFile(`${pgdata}/standby.signal`);
  });
  const { user, exec, call } = context;
  const recovery = recoverInSingleUserMode(
    { pgctl: call.parameters.pgctl, user, exec },
    { data: pgdata, config, options, timeoutMs: timeLeftMs(context) },
  );
  return withRecoveryRecord(context, recovery);
}

/** The most bytes that the agent copies of pg_control. A valid file has 8 kB. */
const maxControlFileBytes = 64 * 1024;

/** Copies pg_control as the service user, who can write in both directories. */
function copyControlFile(from: string, to: string, { user }: ActionContext): void {
  asServiceUser(user, () => {
    copyFile(join(from, 'pg_control'), join(to, 'pg_control'), { ...user, mostBytes: maxControlFileBytes });
  });
}

/**
 * Copies into a folder in tmpdir what a rewind or clone would overwrite: the diverged WAL, a list of its transactions,
 * and pg_control. Before a rewind, the copy also has the earlier WAL that pg_rewind reads. The function removes the
 * saved pg_control first and writes it last, so a folder without that file is incomplete.
 */
async function preserveDivergedWal(
  step: NamedStep<'preserve diverged WAL'>,
  context: ActionContext,
): Promise<StepOutcome> {
  const { folder: name, fork, end, timeline } = step;
  const { pgdata } = context.call.parameters;
  const folder = buildPreservedWalPath(name, context);
  makeTmpdir(context);
  removePreservedWalRecord(context.call, name);
  asServiceUser(context.user, () => {
    makeDirectory(folder, { ...context.user, mode: 0o700 });
    deleteFile(join(folder, 'pg_control'));
  });
  const from = parseLsn(fork) ?? 0n;
  const unarchived = await keepUnarchivedWal(from, context);
  const { at = from, noRewind }: RewindStart = step.before === 'rewind' ? await findRewindStart(from, context) : {};
  await saveNodeFiles(folder, context);
  const control = await readControlData(context);
  const to = parseLsn(end) ?? 0n;
  const names = asServiceUser(context.user, () => listDirectory(`${pgdata}/pg_wal`));
  const segments = selectSegments(names, { from: at, to, segmentBytes: control.segmentBytes });
  copySegments(segments, { from: join(pgdata, 'pg_wal'), to: folder, user: context.user });
  const record = { systemId: control.systemId, timeline, fork, end };
  const commitList = await listCommittedTransactions({ timeline, from, to }, control, context);
  const { incomplete, transactions } = commitList;
  const list = { ...record, complete: incomplete === undefined, incomplete, transactions };
  // Only administrators read this file.
  asServiceUser(context.user, () => {
    replaceFile(join(folder, 'record.json'), `${JSON.stringify(list, undefined, 2)}\n`, {
      ...context.user,
      mode: 0o600,
    });
  });
  writePreservedWalRecord(context.call, name, { ...record, ...(noRewind === undefined ? {} : { noRewind }) });
  copyControlFile(join(pgdata, 'global'), folder, context);
  const file = `${folder}/record.json`;
  const gap = incomplete === undefined ? '' : `${file} does not list all lost transactions (${incomplete})`;
  const commits = `${transactions.length}${gap === '' ? '' : ' or more'}`;
  const { unrecorded, ...waits } = recordLoss(folder, commitList, context);
  const values = { commits: transactions.length, mayLackCommits: gap !== '', file, ...waits };
  const info = { code: 'WAL_PRESERVED', commits, file, ...waits, values } as const;
  return { ...joinNotes([unarchived, gap, unrecorded]), info };
}

function recordLoss(folder: string, list: CommitList, { call, user }: ActionContext) {
  const { logfile, pgdata: data } = call.parameters;
  const wasAlone = !haveCommitsWaited(call);
  const cancelled = Math.min(
    list.transactions.length,
    asServiceUser(user, () => countCancelledCommits({ logfile, data })),
  );
  const kept = summarizeKeptWal({ node: call.node, folder, isSynchronous: !wasAlone && cancelled === 0, list });
  const record = join(dirname(call.stateFolder), basename(recordFolder));
  return { wasAlone, cancelled, unrecorded: recordKeptWal(kept, user, record) };
}

async function listCommittedTransactions(
  span: WalSpan,
  { segmentBytes }: ControlData,
  context: ActionContext,
): Promise<CommitList> {
  const run = (argv: Argv) => execAs(context.user, context.exec)({ argv, timeoutMs: timeLeftMs(context) });
  const nameSegments = () => [span.from, span.to - 1n].map((at) => buildSegmentName(span.timeline, at, segmentBytes));
  return parseCommitList(await runWaldump(run, printTransactionsArgv(getRewindTarget(context), span), nameSegments));
}

/**
 * Returns the description of the WAL that `preserveDivergedWal` has saved in the folder `name`. Throws if the data
 * directory has a different system identifier than the saved WAL. That can happen if another resource shares tmpdir, or
 * if initdb has created new data.
 */
async function requirePreservedWalRecord(name: string, context: ActionContext): Promise<PreservedWalRecord> {
  const record = readPreservedWalRecord(context.call, name);
  // An interrupted rewind may have damaged pg_control. The caller then restores the preserved pg_control.
  const own = await readControlData(context).catch((error: unknown) => {
    if (error instanceof OperationalError) return undefined;
    throw error;
  });
  if (record !== undefined && (own === undefined || record.systemId === own.systemId)) return record;
  const of = `${buildPreservedWalPath(name, context)} has the system identifier ${record?.systemId ?? 'unknown'}`;
  throw new OperationalError(`${of}, but the data directory has ${own?.systemId ?? 'unknown'}`);
}

/**
 * Copies the saved pg_control and WAL back into the data directory, then runs pg_rewind. Restoring these files makes
 * the step repeatable. An interrupted rewind has overwritten some of the WAL that pg_rewind reads, and a power failure
 * may have lost files that were not flushed. Returns a note if files were in the way of a tablespace, or else an empty
 * text.
 */
async function rewindData(name: string, context: ActionContext): Promise<string> {
  const folder = buildPreservedWalPath(name, context);
  const data = context.call.parameters.pgdata;
  const record = await requirePreservedWalRecord(name, context);
  const segments = asServiceUser(context.user, () =>
    listDirectory(folder).filter(
      (one) => isSegmentName(one) && !hasSameBytes(join(folder, one), join(data, 'pg_wal', one)),
    ),
  );
  copySegments(segments, { from: folder, to: join(data, 'pg_wal'), user: context.user });
  copyControlFile(folder, join(data, 'global'), context);
  const source = await querySourceSize(context, timeLeftMs(context));
  const replacement = buildDataReplacement(context);
  await moveTablespacesForRewind(replacement, 'beforeRewind', source);
  const progress = createProgressWriter('rewind', context);
  const result = await runPgRewind(context, rewindArgv(getRewindTarget(context), 'database'), progress.follow);
  await progress.settled();
  if (result.code !== 0) {
    writePreservedWalRecord(context.call, name, { ...record, noRewind: describePermanentFailure(result) });
    return '';
  }
  const note = await moveTablespacesForRewind(replacement, 'afterRewind', source);
  markPrimarysWalArchived(context);
  await restoreNodeFiles(folder, context);
  writePreservedWalRecord(context.call, name, { ...record, rewound: true });
  return note;
}
