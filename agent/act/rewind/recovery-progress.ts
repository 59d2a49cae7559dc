// Records the progress of the crash recovery before a rewind. That server runs in single-user mode, so no snapshot
// follows it.
import { basename } from 'node:path';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { readProcessActivity, type ProcessActivity } from '../../../lib/host/processes/activity.ts';
import { listServerProcesses } from '../../../lib/host/processes/processes.ts';
import { hasWorked } from '../../../lib/postgres/recovery/advance.ts';
import { measureWalFrom } from '../../../lib/postgres/recovery/wal-left.ts';
import { isSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import { formatRecoveryRecord, type RecoveryRecord } from '../../../meta/recovery-record.ts';
import type { ActionContext } from '../../context.ts';
import { buildServerIdentity } from '../../look/files.ts';
import { calculateRecordIntervalMs, measureWal } from '../../rules/recovery/progress.ts';
import { writeRejoinProgress } from '../rejoin-progress.ts';

/** Returns the result of the recovery, and keeps the node attribute `recovery` up to date until then. */
export async function withRecoveryRecord<T>(context: ActionContext, recovery: Promise<T>): Promise<T> {
  const last: { activity?: ProcessActivity | undefined; record?: RecoveryRecord } = {};
  let writing = Promise.resolve();
  const timer = setInterval(() => {
    const [now] = listServerProcesses(buildServerIdentity(context)).map(readProcessActivity);
    if (now !== undefined && (last.record === undefined || hasWorked(last.activity, now))) {
      last.record = buildRecord(now, last.record, context);
      const value = formatRecoveryRecord(last.record);
      writing = writing.then(() => writeRejoinProgress(context, value, 'recovery'));
    }
    last.activity = now;
  }, calculateRecordIntervalMs(context.call));
  try {
    return await recovery;
  } finally {
    clearInterval(timer);
    await writing;
    if (last.record !== undefined) await writeRejoinProgress(context, undefined, 'recovery');
  }
}

function buildRecord(
  { pid, openFiles }: ProcessActivity,
  last: RecoveryRecord | undefined,
  { call, user }: ActionContext,
): RecoveryRecord {
  const segment = openFiles.map((file) => basename(file)).find(isSegmentName);
  const bytesLeft =
    segment === undefined ? undefined : asServiceUser(user, () => measureWalFrom(segment, call.parameters.pgdata));
  const at = Math.floor(timeOfDayMs() / 1000);
  const phase = segment === undefined ? 'files' : 'replay';
  return { purpose: 'start', phase, pid, at, attempt: 1, ...measureWal({ pid, bytesLeft }, last, at) };
}
