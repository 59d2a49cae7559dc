// Saves the files of the data directory that differ from node to node, such as the configuration. Restores these files
// after a rewind or clone. docs/decisions/0014.
import { exists, deleteFile } from '../../lib/host/files/disk.ts';
import { referToCall } from '../../lib/host/node-calls/call.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { execAs } from '../../lib/host/identity.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import type { nodeFilesCall } from '../../lib/node/data/node-files.ts';
import { classifyMissingData } from '../../lib/postgres/data/data-directory.ts';
import { buildPreservedWalPath } from '../look/rejoin-facts.ts';
import { readStartedRewind } from '../records/rewind.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';

const tarFileName = 'own-files.tar';

const callNodeFiles = referToCall<typeof nodeFilesCall>('node-files');

const limitExec =
  (context: ActionContext): Exec =>
  (command) =>
    context.exec({ ...command, timeoutMs: timeLeftMs(context) });

/**
 * Saves this node's own files as a tar file in `folder`. Call this function before a rewind, because pg_rewind replaces
 * these files by the primary's.
 */
export async function saveNodeFiles(folder: string, context: ActionContext): Promise<void> {
  await callNodeFiles(
    limitExec(context),
    { step: 'save', data: context.call.parameters.pgdata, archive: `${folder}/${tarFileName}` },
    { user: context.user.name, what: 'saving the files of this node' },
  );
}

/**
 * Restores this node's own files after a rewind. Does nothing if the tar file is missing, because earlier versions of
 * the agent wrote none.
 */
export async function restoreNodeFiles(folder: string, context: ActionContext): Promise<void> {
  const file = `${folder}/${tarFileName}`;
  if (asServiceUser(context.user, () => exists(file)))
    await extractNodeFiles(file, context.call.parameters.pgdata, context);
}

async function extractNodeFiles(file: string, data: string, context: ActionContext): Promise<void> {
  await callNodeFiles(
    limitExec(context),
    { step: 'restore', data, archive: file },
    { user: context.user.name, what: 'restoring the files of this node' },
  );
}

/**
 * Saves this node's own files before a base backup, and returns the path of the tar file. Returns undefined if the data
 * directory is missing, empty or incomplete. After an interrupted rewind the function returns the tar file from before
 * the rewind, because pg_rewind may have overwritten the files.
 */
export async function saveNodeFilesForClone(context: ActionContext): Promise<string | undefined> {
  const { pgdata, tmpdir } = context.call.parameters;
  const started = readStartedRewind(context.call);
  const saved = started === undefined ? undefined : `${buildPreservedWalPath(started, context)}/${tarFileName}`;
  if (saved !== undefined && asServiceUser(context.user, () => exists(saved))) return saved;
  if (!asServiceUser(context.user, () => classifyMissingData(pgdata) === undefined && exists(pgdata))) return undefined;
  await saveNodeFiles(tmpdir, context);
  return `${tmpdir}/${tarFileName}`;
}

/**
 * Restores this node's own files in an unfinished base backup. `from`: the tar file, which is then removed, unless that
 * file was saved for a rewind. `copy`: the directory of the backup.
 */
export async function restoreNodeFilesInBackup(from: string, copy: string, context: ActionContext): Promise<void> {
  await extractNodeFiles(from, copy, context);
  if (from !== `${context.call.parameters.tmpdir}/${tarFileName}`) return;
  asServiceUser(context.user, () => {
    deleteFile(from);
  });
}

/**
 * Returns an error message if the service user cannot write a file that a rewind would change; undefined if there is
 * none.
 */
export async function findUnwritableFileError(context: ActionContext): Promise<string | undefined> {
  const tests = ['(', '-type', 'f', '-o', '-type', 'd', ')', '!', '-writable'];
  const argv = ['find', context.call.parameters.pgdata, '-xdev', ...tests, '-print', '-quit'] as const;
  const { stdout, stderr } = await execAs(context.user, limitExec(context))({ argv });
  const found = stdout.split('\n')[0] ?? '';
  if (found !== '') return `${context.user.name} cannot write to ${found}, so a rewind would fail half-way`;
  return stderr.trim() === '' ? undefined : stderr.trim().split('\n')[0];
}
