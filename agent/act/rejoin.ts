// Executes the steps that make a former primary a standby again, by pg_rewind or a base backup. docs/decisions/0008.
import { join } from 'node:path';
import { monotonicMs } from '../../lib/host/clock.ts';
import { copyFile, makeDirectory, listDirectory, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError, type Argv, type Result } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { expectSuccess, extractErrors } from '../../lib/postgres/client/libpq/stderr.ts';
import {
  copySegments,
  isTransientFailure,
  parseLastCommonCheckpoint,
  recoverInSingleUserMode,
  rewindArgv,
  rewindDryRunArgv,
  runRewind,
} from '../../lib/postgres/data/rewind.ts';
import { isSegmentName, selectSegments } from '../../lib/postgres/wal/wal-files.ts';
import { parseCommits, printTransactionsArgv, type Transaction } from '../../lib/postgres/wal/waldump.ts';
import { readControlData } from '../look/control-file.ts';
import { findMissingSegmentAt } from '../look/divergence.ts';
import { takeBaseBackup, putBaseBackupInPlace, deleteOldData } from './base-backup.ts';
import { restoreNodeFiles, saveNodeFiles, findUnwritableFileError } from './node-files.ts';
import { buildPreservedWalPath } from '../look/rejoin-facts.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { type StepOutcome, type NamedStep } from './outcome.ts';
import { withPrimaryClient, killLeftoverPrograms } from '../look/primary-connection.ts';
import { createProgressWriter } from './rejoin-progress.ts';
import {
  readPreservedWalRecord,
  removePreservedWalRecord,
  writePreservedWalRecord,
  type PreservedWalRecord,
} from '../records/rewind.ts';
import { makeTmpdir } from '../records/tmpdir.ts';
import { describeStep } from '../steps.ts';

type RejoinStep = NamedStep<
  | 'recover server'
  | 'preserve diverged WAL'
  | 'rewind'
  | 'take base backup'
  | 'put base backup in place'
  | 'remove old data'
>;

/** Executes one step of a rewind or clone. Programs that a killed agent has left running are ended first. */
export async function executeRejoinStep(step: RejoinStep, context: ActionContext): Promise<StepOutcome> {
  try {
    await killLeftoverPrograms(context);
    switch (step.do) {
      case 'recover server':
        await runCrashRecovery(context);
        break;
      case 'preserve diverged WAL':
        await preserveDivergedWal(step, context);
        break;
      case 'rewind':
        await rewindData(step.folder, context);
        break;
      case 'take base backup':
        await takeBaseBackup(step, context);
        break;
      case 'put base backup in place':
        await putBaseBackupInPlace(context);
        break;
      case 'remove old data':
        return tryRemoveOldData(step, context);
    }
    return {};
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    return { failed: { code: 'REJOIN_FAILED', step: describeStep(step), message } };
  }
}

/**
 * Removes the old data that a base backup has replaced. The removal can fail, for example if root owns some of the files. A failure is only
 * a warning, because the new data are complete.
 */
function tryRemoveOldData(step: NamedStep<'remove old data'>, context: ActionContext): StepOutcome {
  try {
    deleteOldData(context);
    return {};
  } catch (error) {
    return { remark: { code: 'STEP_FAILED', step: describeStep(step), message: (error as Error).message } };
  }
}

/** Returns the paths of pg_ctl and of the data directory, from which the command lines of pg_rewind and pg_waldump are built. */
const getRewindTarget = ({ call: { parameters: p } }: ActionContext) => ({ pgctl: p.pgctl, data: p.pgdata });

/** Brings the data of a crashed server to a clean shutdown, which pg_rewind needs. Does nothing after a clean shutdown. */
async function runCrashRecovery(context: ActionContext): Promise<void> {
  const { pgdata, config } = context.call.parameters;
  const control = await readControlData(context);
  if (control.state === 'shut down') return;
  // standby.signal is deleted, because the crash recovery runs in single-user mode. In that mode PostgreSQL refuses to start with that
  // file.
  asServiceUser(context.user, () => {
    deleteFile(`${pgdata}/standby.signal`);
  });
  const { user, exec, call } = context;
  await recoverInSingleUserMode(
    { pgctl: call.parameters.pgctl, user, exec },
    { data: pgdata, config, timeoutMs: timeLeftMs(context) },
  );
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
 * Copies into a folder in tmpdir what a rewind or clone would overwrite: the diverged WAL, a list of its transactions, and pg_control.
 * Before a rewind, the copy also has the earlier WAL that pg_rewind reads. The function removes the saved pg_control first and writes it
 * last, so a folder without that file is incomplete.
 */
async function preserveDivergedWal(step: NamedStep<'preserve diverged WAL'>, context: ActionContext): Promise<void> {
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
  const { at = from, noRewind }: RewindStart = step.before === 'rewind' ? await findRewindStart(from, context) : {};
  await saveNodeFiles(folder, context);
  const control = await readControlData(context);
  const to = parseLsn(end) ?? 0n;
  const names = asServiceUser(context.user, () => listDirectory(`${pgdata}/pg_wal`));
  const segments = selectSegments(names, { from: at, to, segmentBytes: control.segmentBytes });
  copySegments(segments, { from: join(pgdata, 'pg_wal'), to: folder, user: context.user });
  const record = { systemId: control.systemId, timeline, fork, end };
  const list = { ...record, transactions: await listCommittedTransactions({ timeline, from, to }, context) };
  // Only administrators read this file.
  asServiceUser(context.user, () => {
    replaceFile(join(folder, 'record.json'), `${JSON.stringify(list, undefined, 2)}\n`, {
      ...context.user,
      mode: 0o600,
    });
  });
  writePreservedWalRecord(context.call, name, { ...record, ...(noRewind === undefined ? {} : { noRewind }) });
  copyControlFile(join(pgdata, 'global'), folder, context);
}

/** `at`: the checkpoint after which a rewind needs all WAL. `noRewind`: why no rewind is possible. */
type RewindStart = { readonly at?: Lsn; readonly noRewind?: string };

/** Finds out by a dry run of pg_rewind whether a rewind is possible, and from which checkpoint it needs WAL. */
async function findRewindStart(fork: Lsn, context: ActionContext): Promise<RewindStart> {
  const dry = await runPgRewind(context, rewindDryRunArgv(getRewindTarget(context), 'database'));
  const obstacle =
    dry.code === 0
      ? ((await findUnwritableFileError(context)) ?? (await findWalMissingForRewind(fork, context)))
      : undefined;
  if (dry.code === 0 && obstacle === undefined) return { at: parseLastCommonCheckpoint(dry).at };
  return { noRewind: describePermanentFailure(obstacle === undefined ? dry : { ...dry, stderr: obstacle }) };
}

/**
 * Returns an error message if the primary lacks WAL that a rewound server needs to start. Returns undefined if restore_command is set,
 * because the WAL archive may have that WAL.
 */
async function findWalMissingForRewind(fork: Lsn, context: ActionContext): Promise<string | undefined> {
  return context.call.parameters.restore_command === '' ? findMissingSegmentAt(context, fork) : undefined;
}

/**
 * Returns the error message of a failed pg_rewind, if the failure is permanent. Throws if another attempt may succeed: the primary did not
 * answer, or pg_rewind was killed.
 */
function describePermanentFailure(result: Result): string {
  if (isTransientFailure(result)) expectSuccess('pg_rewind', result);
  return extractErrors(result.stderr);
}

async function listCommittedTransactions(
  span: { readonly timeline: number; readonly from: Lsn; readonly to: Lsn },
  context: ActionContext,
): Promise<readonly Transaction[]> {
  const argv = printTransactionsArgv(getRewindTarget(context), span);
  return parseCommits(await execAs(context.user, context.exec)({ argv, timeoutMs: timeLeftMs(context) }));
}

const runPgRewind = (context: ActionContext, argv: Argv, follow?: (text: string) => void): Promise<Result> =>
  withPrimaryClient(context, (primary) =>
    runRewind(primary, argv, {
      psql: context.call.parameters.psql,
      checkpointMs: () => context.deadline - monotonicMs(),
      timeoutMs: () => timeLeftMs(context),
      ...(follow === undefined ? {} : { follow }),
    }),
  );

/**
 * Returns the description of the WAL that `preserveDivergedWal` has saved in the folder `name`. Throws if the data directory has a
 * different system identifier than the saved WAL. That can happen if another resource shares tmpdir, or if initdb has created new data.
 */
async function requirePreservedWalRecord(name: string, context: ActionContext): Promise<PreservedWalRecord> {
  const record = readPreservedWalRecord(context.call, name);
  // An interrupted rewind may have damaged pg_control. The caller then restores the preserved pg_control.
  const own = await readControlData(context).catch(() => undefined);
  if (record !== undefined && (own === undefined || record.systemId === own.systemId)) return record;
  const of = `${buildPreservedWalPath(name, context)} has the system identifier ${record?.systemId ?? 'unknown'}`;
  throw new OperationalError(`${of}, but the data directory has ${own?.systemId ?? 'unknown'}`);
}

/**
 * Copies the saved pg_control and WAL back into the data directory, then runs pg_rewind. Restoring these files makes the step repeatable.
 * An interrupted rewind has overwritten some of the WAL that pg_rewind reads, and a power failure may have lost files that were not
 * flushed.
 */
async function rewindData(name: string, context: ActionContext): Promise<void> {
  const folder = buildPreservedWalPath(name, context);
  const data = context.call.parameters.pgdata;
  const record = await requirePreservedWalRecord(name, context);
  const segments = asServiceUser(context.user, () => listDirectory(folder)).filter(isSegmentName);
  copySegments(segments, { from: folder, to: join(data, 'pg_wal'), user: context.user });
  copyControlFile(folder, join(data, 'global'), context);
  const progress = createProgressWriter('rewind', context);
  const result = await runPgRewind(context, rewindArgv(getRewindTarget(context), 'database'), progress.follow);
  await progress.settled();
  if (result.code !== 0)
    return writePreservedWalRecord(context.call, name, { ...record, noRewind: describePermanentFailure(result) });
  await restoreNodeFiles(folder, context);
  writePreservedWalRecord(context.call, name, { ...record, rewound: true });
}
