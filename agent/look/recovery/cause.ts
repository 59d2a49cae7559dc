// Finds why the server has ended or stands still, from its log and its disks.
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { findDataDiskProblem } from '../../../lib/postgres/recovery/stall-cause.ts';
import { markLog, readLogOfLastRun, readLogSince, type LogMark } from '../../../lib/postgres/server/server-log.ts';
import type { ActionContext } from '../../context.ts';

export function markServerLog({ call: { parameters: p }, user }: ActionContext): LogMark {
  return asServiceUser(user, () => markLog({ logfile: p.logfile, data: p.pgdata }));
}

/** Returns the log since the mark; without a mark, since the server's last start. */
export function readServerLog({ call, user }: ActionContext, mark: LogMark | undefined): readonly string[] {
  const place = { logfile: call.parameters.logfile, data: call.parameters.pgdata };
  return asServiceUser(user, () => (mark === undefined ? readLogOfLastRun(place) : readLogSince(mark, place)));
}

/**
 * Puts a full or failed disk before the cause from the log. The log is often on that disk, and then lacks the error.
 */
export function addDiskCause(logged: string, { call, user }: ActionContext): string {
  const { pgdata } = call.parameters;
  const disk = asServiceUser(user, () => findDataDiskProblem(pgdata));
  return [disk, logged].filter(Boolean).join('; ');
}
