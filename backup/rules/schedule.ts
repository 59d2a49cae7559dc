// What the hourly timer does on a node. Every node has the timer, so the work follows the roles after a failover.
import type { BackupSettings } from '../../lib/jobs/settings.ts';
import type { JobResult } from '../../meta/job-results.ts';
import { dayMs } from './retention.ts';

export type ScheduleFacts = {
  readonly node: string;
  readonly primary: string | undefined;
  /** The standbys that stream, in the same order on all nodes. */
  readonly standbys: readonly string[];
  /** The newest results on any node. */
  readonly backup: JobResult | undefined;
  readonly proof: JobResult | undefined;
  readonly nowMs: number;
};

export type DueWork = Readonly<Record<'backup' | 'marker' | 'proof', boolean>>;

export function findDueWork(
  { node, primary, standbys: [standby], backup, proof, nowMs }: ScheduleFacts,
  { from, hour }: Pick<BackupSettings, 'from' | 'hour'>,
): DueWork {
  const source = from === 'standby' ? (standby ?? primary) : primary;
  return {
    backup: node === source && isBackupDue(backup, findLastHour(hour, nowMs)),
    marker: node === primary,
    proof: node === standby && isProofDue(proof, nowMs),
  };
}

function isBackupDue(last: JobResult | undefined, dueMs: number): boolean {
  return last === undefined || last.problem !== undefined || last.succeededAt * 1000 < dueMs;
}

/** A proof is repeated after a week, and a failed one after a day. */
function isProofDue(last: JobResult | undefined, nowMs: number): boolean {
  return last === undefined || nowMs - last.endedAt * 1000 >= (last.problem === undefined ? 7 : 1) * dayMs;
}

/** Returns when this hour of the day last began, in the time zone of this host. */
function findLastHour(hour: number, nowMs: number): number {
  const time = new Date(nowMs);
  return time.setHours(hour, 0, 0, 0) <= nowMs ? time.getTime() : time.setDate(time.getDate() - 1);
}
