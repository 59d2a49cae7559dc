// The node attribute `recovery`: a recovery that takes more than a few seconds. The agent's next action continues from
// this record, and `cfha status` shows it on every node. docs/decisions/0040.

/** What the recovery belongs to. `restart`: the server had run before, and Pacemaker has not stopped it. */
export type RecoveryPurpose = 'start' | 'restart' | 'promotion';

export const recoveryPhases = {
  files: 'syncing the data directory',
  archive: 'restoring WAL from the archive',
  replay: 'replaying WAL',
  checkpoint: 'writing the end-of-recovery checkpoint',
} as const;

export type RecoveryPhase = keyof typeof recoveryPhases;

export type RecoveryRecord = {
  readonly purpose: RecoveryPurpose;
  readonly phase: RecoveryPhase;
  /** The WAL to replay at the time `at`, and at the time `since`. Both are 0 while the amount is unknown. */
  readonly bytesLeft: number;
  readonly totalBytes: number;
  /**
   * In seconds since 1970. The record is renewed only while the recovery advances, so `at` is the time of the last
   * known advance.
   */
  readonly since: number;
  readonly at: number;
  /** The startup process, and how many such processes have tried this recovery. */
  readonly pid: number;
  readonly attempt: number;
};

export function formatRecoveryRecord(record: RecoveryRecord): string {
  const { purpose, phase, bytesLeft, totalBytes, since, at, pid, attempt } = record;
  return `${purpose} ${phase} ${bytesLeft}/${totalBytes} since ${since} at ${at} pid ${pid} attempt ${attempt}`;
}

const recordPattern =
  /^(start|restart|promotion) (files|archive|replay|checkpoint) (\d+)\/(\d+) since (\d+) at (\d+) pid (\d+) attempt (\d+)/;

/** Returns undefined for a missing or invalid value. */
export function parseRecoveryRecord(text: string | undefined): RecoveryRecord | undefined {
  const parts = text === undefined ? null : recordPattern.exec(text);
  if (parts === null) return undefined;
  return {
    purpose: parts[1] as RecoveryPurpose,
    phase: parts[2] as RecoveryPhase,
    bytesLeft: Number(parts[3]),
    totalBytes: Number(parts[4]),
    since: Number(parts[5]),
    at: Number(parts[6]),
    pid: Number(parts[7]),
    attempt: Number(parts[8]),
  };
}

/** A rewind has a recovery before and after it, and a promotion may follow. */
const maxRecoveries = 3;

/**
 * Returns a function for a command that waits. The function takes the attribute of each node, and tells whether a
 * recovery has advanced since the last call. A server that fails and begins again for ever must not prolong the wait,
 * so only the first recoveries count.
 */
export function watchRecoveryRecords(): (records: readonly (string | undefined)[]) => boolean {
  let last = '';
  let recoveries = 0;
  return (records) => {
    const before = last;
    last = records.join('');
    if (last === '' || last === before) return false;
    if (before === '') recoveries++;
    return recoveries <= maxRecoveries;
  };
}
