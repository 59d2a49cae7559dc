// Collects the facts that decide whether this node needs a rewind or a base backup to become a standby again (a
// rejoin). Most of these facts are needed only before a start.
import { join } from 'node:path';
import { exists, listDirectory } from '../../lib/host/files/disk.ts';
import { asPathOwner, asServiceUser } from '../../lib/host/files/as-owner.ts';
import { OperationalError, type Argv, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { inputScriptArgv } from '../../lib/host/processes/shell.ts';
import { execAs } from '../../lib/host/identity.ts';
import { hasSystemd } from '../../lib/host/processes/systemd.ts';
import { parseSourceSize, sourceSizeArgv, type SourceSize } from '../../lib/postgres/data/base-backup.ts';
import { classifyMissingData, buildDataPaths } from '../../lib/postgres/data/data-directory.ts';
import { inspectRoomForCopy, type DataReplacement } from '../../lib/node/data/replace-data.ts';
import { readConfiguredValues } from '../../lib/postgres/data/crash-recovery.ts';
import { UnreadableSettings } from '../../lib/postgres/settings/config-files.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { listUnarchivedWal } from '../../lib/postgres/wal/unarchived.ts';
import { readControlData } from './control-file.ts';
import { describeComparedServers, findSilentPrimary, gatherDivergenceEvidence } from './divergence.ts';
import { readFailedBackup } from '../records/failed-base-backup.ts';
import { readRejoinJobState } from '../records/rejoin-job.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { withPrimaryClient } from './primary-connection.ts';
import { isReplicated } from '../invocation.ts';
import { isPreservedWalName, readPreservedWalRecord, readStartedRewind } from '../records/rewind.ts';
import { buildPreservedWalName } from '../rules/rejoin/divergence.ts';
import { needsStandbyDivergenceCheck } from '../rules/rejoin/follow-failure.ts';
import { needsDivergenceEvidence, mayNeedBaseBackup } from '../rules/rejoin/rejoin.ts';
import type { PreservedWal, Snapshot, BaseBackupFacts } from '../snapshot.ts';
import { readOwnDelaySeconds } from '../rules/settings/replay-delay.ts';

/**
 * Returns the path of the folder in which the agent saves a copy of diverged WAL (the preserved WAL) before a rewind or
 * clone. The folder belongs to the service user.
 */
export function buildPreservedWalPath(name: string, { call }: Pick<ActionContext, 'call'>): string {
  if (!isPreservedWalName(name)) throw new Error(`${name} is not a valid folder name for preserved WAL`);
  return join(call.parameters.tmpdir, 'kept', name);
}

/**
 * Returns the state of the background job, and before a start also the state of the data directory. The job is the
 * systemd unit that rewinds or clones this node.
 */
export async function readRejoinFacts(context: ActionContext, alive: boolean): Promise<Partial<Snapshot>> {
  const { action, call, exec } = context;
  if (!isReplicated(call)) return {};
  const job = context.job === true ? undefined : await readRejoinJobState(call.resource, exec);
  if (action !== 'start') return { job };
  const { pgdata } = call.parameters;
  return {
    job,
    background: context.job !== true && hasSystemd(),
    isJob: context.job === true,
    failedCopy: readFailedBackup(call.resource),
    rewinding: readStartedRewind(call),
    // The files are read as the path's owner, because a data directory on a newly mounted volume may still belong to
    // root.
    ...asPathOwner(`${pgdata}/PG_VERSION`, context.user, () => readDataFacts(pgdata, alive)),
  };
}

function readDataFacts(pgdata: string, alive: boolean): Pick<Snapshot, 'copy' | 'freshBackup' | 'missing'> {
  const { complete, old } = buildDataPaths(pgdata);
  return {
    copy: { whole: exists(complete), old: exists(old) },
    freshBackup: exists(`${pgdata}/backup_label`),
    ...(alive ? {} : { missing: classifyMissingData(pgdata) }),
  };
}

/**
 * Adds the comparison with the primary's data to the snapshot, and before a start also the state of the preserved WAL.
 * The agent needs the comparison before a start, and while the primary records this standby as not streaming.
 */
export async function addRejoinFacts(context: ActionContext, seen: Snapshot): Promise<Snapshot> {
  return needsStandbyDivergenceCheck(context.action, seen, context.call)
    ? addBaseBackupFacts(
        { ...seen, evidence: await gatherDivergenceEvidence(describeComparedServers(context)) },
        context,
      )
    : addStartFacts(context, seen);
}

/**
 * Before the start of a stopped server, adds the comparison with the primary, the preserved WAL and the size of a base
 * backup, as needed.
 */
export async function addStartFacts(context: ActionContext, seen: Snapshot): Promise<Snapshot> {
  if (context.action !== 'start' || seen.postmaster !== undefined || seen.job?.state === 'runs') return seen;
  const evidence = await gatherStartEvidence(context, seen);
  const snapshot = {
    ...seen,
    ...(evidence === undefined ? {} : { evidence }),
    preservedWal: findPreservedWal(seen, evidence, context),
    ...((await hasUnarchivedWal(seen, evidence, context)) ? { unarchivedWal: true as const } : {}),
  };
  return addBaseBackupFacts(snapshot, context);
}

async function gatherStartEvidence(context: ActionContext, seen: Snapshot): Promise<Snapshot['evidence']> {
  if (needsDivergenceEvidence(context.action, seen, context.call))
    return gatherDivergenceEvidence(describeComparedServers(limitComparison(context, seen)));
  return seen.rewinding === undefined ? undefined : findSilentPrimary(describeComparedServers(context));
}

/**
 * A comparison reads all WAL that is not replayed yet, which may be that of days on a delayed reader. Such a reader
 * keeps half of the action's time for its start. If it has diverged, a monitor finds that at the end of its WAL.
 */
function limitComparison(context: ActionContext, snapshot: Snapshot): ActionContext {
  const isLimited = context.job !== true && !snapshot.lock && readOwnDelaySeconds({ snapshot, call: context.call }) > 0;
  return isLimited ? { ...context, deadline: context.deadline - timeLeftMs(context) / 2 } : context;
}

/** Returns the files before the LSN `before` that this node should have archived; none if archive_mode is off. */
export async function findUnarchivedWal(before: Lsn, context: ActionContext): Promise<readonly string[]> {
  const { pgdata: data, config, start_opt: options } = context.call.parameters;
  const mode = asServiceUser(context.user, () => readConfiguredValues({ data, config, options }))['archive_mode'];
  if (!/^(always|on|true|yes|1)$/i.test(mode ?? 'off')) return [];
  const control = await readControlData(context);
  return asServiceUser(context.user, () => listUnarchivedWal(join(data, 'pg_wal'), before, control));
}

/**
 * A standby marks what it receives as archived, so a mark `.ready` is from a time as the primary. A copy has only the
 * primary's WAL.
 */
async function hasUnarchivedWal(
  seen: Snapshot,
  evidence: Snapshot['evidence'],
  context: ActionContext,
): Promise<boolean> {
  if (evidence?.verdict !== 'same history' || seen.freshBackup === true) return false;
  const marks = asServiceUser(context.user, () =>
    listDirectory(`${context.call.parameters.pgdata}/pg_wal/archive_status`),
  );
  if (!marks.some((name) => name.endsWith('.ready'))) return false;
  try {
    return (await findUnarchivedWal(parseLsn(evidence.end) ?? 0n, context)).length > 0;
  } catch (error) {
    if (error instanceof UnreadableSettings) return false; // the start reports that
    throw error;
  }
}

async function addBaseBackupFacts(snapshot: Snapshot, context: ActionContext): Promise<Snapshot> {
  return mayNeedBaseBackup(snapshot, context.call)
    ? { ...snapshot, source: await queryBaseBackupFacts(context) }
    : snapshot;
}

/**
 * Returns the state of the saved copy of this node's diverged WAL; undefined if no rewind is unfinished and no
 * divergence is known.
 */
function findPreservedWal(
  { rewinding }: Snapshot,
  evidence: Snapshot['evidence'],
  context: ActionContext,
): PreservedWal | undefined {
  if (rewinding !== undefined) return readPreservedWal(rewinding, undefined, context);
  return evidence?.verdict === 'diverged'
    ? readPreservedWal(buildPreservedWalName(evidence), evidence.end, context)
    : undefined;
}

/**
 * Returns the state of preserved WAL. The preserved WAL is incomplete if it does not reach `end`, the end of the
 * diverged WAL.
 */
function readPreservedWal(name: string, end: string | undefined, context: ActionContext): PreservedWal {
  const record = readPreservedWalRecord(context.call, name);
  const control = `${buildPreservedWalPath(name, context)}/pg_control`;
  const hasSavedFiles = record !== undefined && asServiceUser(context.user, () => exists(control));
  return {
    complete: hasSavedFiles && (end === undefined || record.end === end),
    rewound: record?.rewound === true,
    noRewind: record?.noRewind,
  };
}

/**
 * Runs a program as the service user, in the directory in which `killLeftoverPrograms` finds it after the agent was
 * killed.
 */
export function runRejoinProgram(context: ActionContext, argv: Argv, timeoutMs = timeLeftMs(context)): Promise<Result> {
  return withPrimaryClient(context, ({ folder }) =>
    execAs(context.user, context.exec)({ argv, cwd: folder, timeoutMs }),
  );
}

/** Like `runRejoinProgram`, for a shell script that may have a secret, and so must not be an argument. */
export function runRejoinScript(context: ActionContext, script: string, timeoutMs: number): Promise<Result> {
  return withPrimaryClient(context, ({ folder }) =>
    execAs(context.user, context.exec)({ argv: inputScriptArgv, input: script, cwd: folder, timeoutMs }),
  );
}

/** Its node calls run in the same directory as `runRejoinProgram`. */
export function buildDataReplacement(context: ActionContext, timeoutMs?: number): DataReplacement {
  const { call, user, exec } = context;
  const { pgctl, pgdata } = call.parameters;
  const paths = asPathOwner(`${pgdata}/PG_VERSION`, user, () => buildDataPaths(pgdata));
  const execCall: Exec = (command) =>
    withPrimaryClient(context, ({ folder }) =>
      exec({ ...command, cwd: folder, timeoutMs: timeoutMs ?? timeLeftMs(context) }),
    );
  return { pgctl, user, exec, paths, execCall };
}

/** Returns the size and the tablespaces of the primary. Throws `OperationalError`. */
export async function querySourceSize(context: ActionContext, timeoutMs: number): Promise<SourceSize> {
  const argv = sourceSizeArgv(context.call.parameters.psql, 'database');
  return parseSourceSize(await withPrimaryClient(context, (primary) => primary.run(argv, { timeoutMs })));
}

async function queryBaseBackupFacts(context: ActionContext): Promise<BaseBackupFacts> {
  // Measuring reads the size of every file. The background job has no deadline, and so gives a large database more
  // time.
  const limitMs = (): number => Math.min(context.job === true ? 600_000 : 10_000, timeLeftMs(context) / 2);
  try {
    const source = await querySourceSize(context, limitMs());
    return { ...source, ...(await inspectRoomForCopy(buildDataReplacement(context, limitMs()), source)) };
  } catch (error) {
    if (error instanceof OperationalError) return { unknown: error.message };
    throw error;
  }
}
