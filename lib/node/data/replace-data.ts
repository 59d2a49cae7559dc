// Replaces a data directory by a base backup, for the agent and for a pair of sites. All directories have the same
// parent as PGDATA.
//   1. PGDATA.cfpgsql-copying: the unfinished copy. A repeated run removes it and starts again.
//   2. PGDATA.cfpgsql-new: the complete and verified copy. The copy gets this name only after the verification.
//   3. PGDATA becomes PGDATA.cfpgsql-old, and PGDATA.cfpgsql-new becomes PGDATA.
//   4. PGDATA.cfpgsql-old is removed when the server streams from the primary with the new data.
// Tablespaces and linked WAL change places between the two renames of step 3 (clone.ts).
// An interruption after any step loses nothing: the directory names show which step is next. docs/decisions/0010.
import { dirname } from 'node:path';
import { asPathOwner, asServiceUser } from '../../host/files/as-owner.ts';
import { removeDirectoryTree } from '../../host/files/directories.ts';
import { exists, makeDirectory, renameFile } from '../../host/files/disk.ts';
import { execAs } from '../../host/identity.ts';
import { referToCall } from '../../host/node-calls/call.ts';
import { OperationalError, type Argv, type Exec, type Result } from '../../host/processes/exec.ts';
import { expectSuccess } from '../../postgres/client/libpq/stderr.ts';
import { setSelinuxType } from '../../postgres/selinux.ts';
import {
  addTablespaceMappings,
  baseBackupArgv,
  supportsManifests,
  verifyBackupArgv,
  serverVersionArgv,
  type SourceSize,
  failOnSkippedLink,
} from '../../postgres/data/base-backup.ts';
import { runControlData, type ServerPrograms } from '../../postgres/data/controldata.ts';
import {
  hasVolumes,
  inspectDataDirectoryParent,
  renameDataAway,
  withDataPathRights,
  swapDataDirectory,
  type DataPaths,
} from '../../postgres/data/data-directory.ts';
import type { cloneRoomCall, cloneStepCall, cloneSteps, stageCopyCall } from './clone.ts';

export type DataReplacement = ServerPrograms & {
  readonly paths: DataPaths;
  /** Runs the node calls of clone.ts. By default `exec`, without a time limit. */
  readonly execCall?: Exec;
};

const callRoom = referToCall<typeof cloneRoomCall>('clone-room');
const callStage = referToCall<typeof stageCopyCall>('stage-copy');
const callStep = referToCall<typeof cloneStepCall>('clone-step');

const noSource: SourceSize = { bytes: 0, tablespaces: [] };

type Copy = { readonly copy: string; readonly source?: SourceSize };

/** Runs one of `cloneSteps`, and returns its notes. Throws `OperationalError`. */
async function changeVolumes(
  { exec, execCall = exec, paths: { data }, user }: DataReplacement,
  step: keyof typeof cloneSteps,
  { copy, source = noSource }: Copy,
): Promise<string> {
  const what = step.endsWith('Rewind') ? 'moving the tablespaces' : 'the tablespaces and the WAL';
  return (await callStep(execCall, { step, data, copy, source }, { user: user.name, what })).join('\n');
}

function checkRoom(
  { exec, execCall = exec, paths: { data, unfinished: copy }, user }: DataReplacement,
  way: 'copy' | 'rewind',
  source: SourceSize,
): ReturnType<typeof callRoom> {
  return callRoom(execCall, { way, data, copy, source }, { user: user.name, what: 'the check of the free space' });
}

/** Returns why this node cannot hold the primary's tablespaces, or what the primary has gained; undefined if it can. */
export async function findRewindObstacle(
  replacement: DataReplacement,
  source: SourceSize,
): Promise<string | undefined> {
  return (await checkRoom(replacement, 'rewind', source)).obstacle;
}

/** Moves the tablespaces into a side directory before pg_rewind, and back after it. Returns a note, which may be empty. */
export async function moveTablespacesForRewind(
  replacement: DataReplacement,
  step: 'beforeRewind' | 'afterRewind',
  source: SourceSize,
): Promise<string> {
  const isNeeded = source.tablespaces.length > 0 || hasVolumes(replacement.paths.data, replacement.user);
  return isNeeded ? changeVolumes(replacement, step, { copy: '', source }) : '';
}

/** Returns the options of pg_basebackup that copy each tablespace into an empty side directory. */
async function stageTablespaces(
  { exec, execCall = exec, paths: { data, unfinished: copy }, user }: DataReplacement,
  source: SourceSize,
): Promise<readonly string[]> {
  if (source.tablespaces.length === 0) return [];
  return callStage(execCall, { data, copy, source }, { user: user.name, what: 'the tablespaces and the WAL' });
}

/**
 * Returns the space for a copy next to the data directory. `obstacle`: why this host cannot hold a copy of `source`.
 * Changes nothing. Throws `OperationalError` if the check does not end.
 */
export async function inspectRoomForCopy(
  replacement: DataReplacement,
  source: SourceSize,
): Promise<ReturnType<typeof inspectDataDirectoryParent>> {
  const { configured } = replacement.paths;
  const found = asPathOwner(`${configured}/PG_VERSION`, replacement.user, () => inspectDataDirectoryParent(configured));
  if (found.obstacle !== undefined) return found;
  const { obstacle, copiedBytes } = await checkRoom(replacement, 'copy', source);
  return { freeBytes: found.freeBytes + copiedBytes, obstacle };
}

/**
 * Removes a directory beside the data with its tablespaces. `source` names tablespaces to which the directory may have
 * no link yet.
 */
async function removeWithTablespaces(replacement: DataReplacement, call: Copy): Promise<void> {
  const { paths, user } = replacement;
  if ((call.source?.tablespaces.length ?? 0) > 0 || hasVolumes(call.copy, user))
    await changeVolumes(replacement, 'discard', call);
  removeDirectoryTree(call.copy, user, (work) => withDataPathRights(paths, user, work));
}

/**
 * Creates the empty directory for an unfinished copy and returns its path. First removes the unfinished copy of an
 * interrupted run.
 */
export function createUnfinishedCopy({ paths, user }: Pick<DataReplacement, 'paths' | 'user'>): string {
  removeUnfinishedCopy({ paths, user });
  withDataPathRights(paths, user, () => makeDirectory(paths.unfinished, { ...user, mode: 0o700 }));
  return paths.unfinished;
}

function removeUnfinishedCopy({ paths, user }: Pick<DataReplacement, 'paths' | 'user'>): void {
  removeDirectoryTree(paths.unfinished, user, (work) => withDataPathRights(paths, user, work));
}

export type FailedProgram = { readonly program: string; readonly result: Result };

type BackupRunner = {
  /** Runs pg_basebackup, which connects to the primary with the entry `replication` of a libpq service file. */
  readonly run: (argv: Argv) => Promise<Result>;
  readonly leftMs: () => number;
  /** Needed if the primary has tablespaces. */
  readonly source?: SourceSize;
};

/**
 * Takes a base backup of the primary, and verifies each file against its manifest. Returns the program that failed;
 * undefined if the copy is complete. A failed copy is removed, because the disk may be full.
 */
export async function takeVerifiedBackup(
  replacement: DataReplacement,
  { run, leftMs, source = noSource }: BackupRunner,
): Promise<FailedProgram | undefined> {
  const canVerify = await checkVerifyBackupSupport(replacement);
  const { unfinished: copy } = replacement.paths;
  await removeEarlierCopy(replacement);
  await removeWithTablespaces(replacement, { copy });
  createUnfinishedCopy(replacement);
  const argv = baseBackupArgv(replacement.pgctl, 'replication', copy);
  const asOwner = execAs(replacement.user, replacement.exec);
  try {
    // New files inherit the SELinux type of their directory.
    await setSelinuxType(copy, 'data', asOwner);
    const result = await run(addTablespaceMappings(argv, await stageTablespaces(replacement, source)));
    const copied = failOnSkippedLink(result, (path) =>
      asServiceUser(replacement.user, () => exists(`${copy}/${path}`)),
    );
    await setSelinuxType(`${copy}/log`, 'log', asOwner);
    const failed =
      copied.code !== 0
        ? { program: 'pg_basebackup', result: copied }
        : canVerify
          ? await verifyCopy(replacement, leftMs())
          : undefined;
    if (failed !== undefined) await removeWithTablespaces(replacement, { copy, source });
    return failed;
  } catch (error) {
    await removeWithTablespaces(replacement, { copy, source });
    throw error;
  }
}

/**
 * Removes the complete copy of an earlier run if it has tablespaces, because the next copy fills the same directories.
 * If that run was interrupted between its renames, the copy becomes the data instead.
 */
async function removeEarlierCopy(replacement: DataReplacement): Promise<void> {
  const { paths, user } = replacement;
  if (!hasVolumes(paths.complete, user)) return;
  if (withDataPathRights(paths, user, () => exists(paths.data)))
    await removeWithTablespaces(replacement, { copy: paths.complete });
  else await replaceData(replacement);
}

/**
 * Returns true if a base backup can be verified; false for PostgreSQL 12, whose base backups have no manifest. Throws
 * if pg_verifybackup is missing, so that this problem appears before the hours that a base backup may take.
 */
async function checkVerifyBackupSupport({ pgctl, user, exec }: DataReplacement): Promise<boolean> {
  const version = await execAs(user, exec)({ argv: serverVersionArgv(pgctl), timeoutMs: 10_000 });
  expectSuccess('pg_controldata --version', version);
  if (!supportsManifests(version)) return false;
  const verifier = `${dirname(pgctl)}/pg_verifybackup`;
  if (!exists(verifier))
    throw new OperationalError(`${verifier} is missing, so no base backup can be verified: install its package`);
  return true;
}

async function verifyCopy(
  { paths, pgctl, user, exec }: DataReplacement,
  timeoutMs: number,
): Promise<FailedProgram | undefined> {
  const hasWaldump = exists(`${dirname(pgctl)}/pg_waldump`);
  const result = await execAs(user, exec)({ argv: verifyBackupArgv(pgctl, paths.unfinished, hasWaldump), timeoutMs });
  return result.code === 0 ? undefined : { program: 'pg_verifybackup', result };
}

/** Renames a verified base backup to PGDATA.cfpgsql-new. That name shows to a later run that the copy is complete. */
export function markCopyComplete({ paths, user }: Pick<DataReplacement, 'paths' | 'user'>): void {
  const at = <T>(work: () => T): T => withDataPathRights(paths, user, work);
  removeDirectoryTree(paths.complete, user, at);
  at(() => renameFile(paths.unfinished, paths.complete));
}

/**
 * Replaces the data by the complete copy. Returns a note if files were in the way, or else an empty text. Throws
 * `OperationalError` if the data and the copy have different system identifiers.
 */
export async function replaceData(replacement: DataReplacement): Promise<string> {
  const { paths, user } = replacement;
  if (asServiceUser(user, () => exists(`${paths.data}/global/pg_control`))) {
    const { systemId: ours } = await runControlData(replacement, paths.data);
    const { systemId: theirs } = await runControlData(replacement, paths.complete);
    if (ours !== theirs)
      throw new OperationalError(
        `${paths.data} has the system identifier ${ours}, but the base backup in ${paths.complete} has ${theirs}: move one of them away`,
      );
  }
  const note = [paths.data, paths.complete, paths.old, paths.unfinished].some((one) => hasVolumes(one, user))
    ? await exchangeVolumes(replacement)
    : '';
  swapDataDirectory(paths, user);
  return note;
}

async function exchangeVolumes(replacement: DataReplacement): Promise<string> {
  const { paths, user } = replacement;
  if (withDataPathRights(paths, user, () => exists(paths.data)))
    await changeVolumes(replacement, 'prepare', { copy: paths.complete });
  renameDataAway(paths, user);
  return changeVolumes(replacement, 'exchange', { copy: paths.complete });
}

/** Removes PGDATA.cfpgsql-old with its tablespaces: the former data, which a base backup has replaced. */
export function removeReplacedData(replacement: DataReplacement): Promise<void> {
  return removeWithTablespaces(replacement, { copy: replacement.paths.old });
}
