// Replaces the data of this node by a base backup of the primary. docs/decisions/0010.
import { exists, replaceFile } from '../../lib/host/files/disk.ts';
import { sourceSizeArgv } from '../../lib/postgres/data/base-backup.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { withDataPathRights } from '../../lib/postgres/data/data-directory.ts';
import {
  takeVerifiedBackup,
  markCopyComplete,
  removeReplacedData,
  replaceData,
  type FailedProgram,
} from '../../lib/node/data/replace-data.ts';
import { extractErrorDetails, expectSuccess, extractErrors } from '../../lib/postgres/client/libpq/stderr.ts';
import { deleteFailedBackupRecord, recordFailedBackup } from '../records/failed-base-backup.ts';
import type { FailedBackup } from '../snapshot.ts';
import { restoreNodeFilesInBackup, saveNodeFilesForClone } from './node-files.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import type { NamedStep } from './outcome.ts';
import { buildDataReplacement, querySourceSize } from '../look/rejoin-facts.ts';
import { withPrimaryClient } from '../look/primary-connection.ts';
import { createProgressWriter } from './rejoin-progress.ts';

/**
 * Takes a base backup, verifies it, and adds standby.signal and the files of the data directory that differ from node
 * to node (node-files.ts). Only then is the directory of the backup renamed, to mark the backup as complete.
 */
export async function takeBaseBackup(
  { bytes, from, byConsent }: NamedStep<'take base backup'>,
  context: ActionContext,
): Promise<void> {
  const replacement = buildDataReplacement(context);
  const { unfinished } = replacement.paths;
  const own = await saveNodeFilesForClone(context);
  const failed = await takeVerifiedBackup(replacement, {
    source: await querySourceSize(context, timeLeftMs(context)),
    leftMs: () => timeLeftMs(context),
    run: async (argv) => {
      const progress = createProgressWriter('clone', context, bytes);
      const result = await withPrimaryClient(context, (primary) =>
        primary.run(argv, { timeoutMs: timeLeftMs(context), onErrorOutput: progress.follow }),
      );
      await progress.settled();
      return result;
    },
  });
  if (failed !== undefined) {
    if (from !== undefined)
      await recordBackupFailure(failed, { primary: from, byConsent: byConsent === true }, context);
    expectSuccess(failed.program, failed.result);
  }
  deleteFailedBackupRecord(context.call.resource);
  if (own !== undefined) await restoreNodeFilesInBackup(own, unfinished, context);
  asServiceUser(context.user, () => {
    replaceFile(`${unfinished}/standby.signal`, '', { ...context.user, mode: 0o600 });
  });
  markCopyComplete(replacement);
}

/**
 * Counts a failed base backup in a file. After two identical failures, the agent waits until an administrator has
 * repaired the cause. The failure is not recorded if the program was killed, the deadline has passed, or the primary is
 * unreachable. In these cases another attempt may succeed without a repair.
 */
async function recordBackupFailure(
  { result }: FailedProgram,
  by: Pick<FailedBackup, 'primary' | 'byConsent'>,
  context: ActionContext,
): Promise<void> {
  if (result.failure !== undefined || !(await isPrimaryAnswering(context))) return;
  recordFailedBackup(context.call.resource, {
    ...by,
    error: extractErrors(result.stderr),
    words: extractErrorDetails(result.stderr),
  });
}

async function isPrimaryAnswering(context: ActionContext): Promise<boolean> {
  const argv = sourceSizeArgv(context.call.parameters.psql, 'database');
  const answer = await withPrimaryClient(context, (primary) =>
    primary.run(argv, { timeoutMs: Math.min(10_000, timeLeftMs(context) / 2) }),
  );
  return answer.code === 0;
}

/**
 * Moves the complete base backup to the data directory. Does nothing if an earlier run of this step has moved the
 * backup. Returns a note for the administrator, which may be empty.
 */
export async function putBaseBackupInPlace(context: ActionContext): Promise<string> {
  const replacement = buildDataReplacement(context);
  const { paths } = replacement;
  return withDataPathRights(paths, context.user, () => exists(paths.complete)) ? replaceData(replacement) : '';
}

export function deleteOldData(context: ActionContext): Promise<void> {
  return removeReplacedData(buildDataReplacement(context));
}
