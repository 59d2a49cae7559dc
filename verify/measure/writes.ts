// Compares the client's record of its writes with the rows in the table: lost, duplicated and uncertain writes.
import { findWriteGaps, measureLongestGap, type WriteGap } from './gaps.ts';

/** `failed`: the server rolled the write back. `uncertain`: the connection was lost before the server answered. */
export type WriteOutcome = 'acknowledged' | 'failed' | 'uncertain';

export type Write = {
  readonly n: number;
  /** When the outcome was known, in milliseconds since 1970. */
  readonly atMs: number;
  readonly outcome: WriteOutcome;
};

/** Every write that the client has tried during one drill, and the rows that were in the table afterwards. */
export type WriteHistory = {
  readonly writes: readonly Write[];
  /** For each write's number `n`, how many rows of the table have it; undefined: the table could not be read. */
  readonly present: ReadonlyMap<number, number> | undefined;
  readonly beganMs: number;
  readonly endedMs: number;
};

export type WriteSummary = {
  readonly seconds: number;
  readonly acknowledged: number;
  readonly failed: number;
  readonly uncertain: number;
  /** Uncertain writes that are in the table. */
  readonly uncertainKept: number;
  /** Acknowledged writes that are not in the table; undefined: the table could not be read. */
  readonly lost: number | undefined;
  readonly lostNumbers: readonly number[];
  readonly duplicated: number;
  readonly gaps: readonly WriteGap[];
  /** The longest time without an acknowledged write, in seconds. */
  readonly longestGap: number;
};

export function summarizeWrites({ writes, present, beganMs, endedMs }: WriteHistory): WriteSummary {
  const of = (outcome: WriteOutcome) => writes.filter((write) => write.outcome === outcome);
  const acknowledged = of('acknowledged');
  const missing = present && acknowledged.filter(({ n }) => !present.has(n)).map(({ n }) => n);
  const times = acknowledged.map(({ atMs }) => atMs - beganMs);
  return {
    seconds: Math.round(endedMs - beganMs) / 1000,
    acknowledged: acknowledged.length,
    failed: of('failed').length,
    uncertain: of('uncertain').length,
    uncertainKept: of('uncertain').filter(({ n }) => present?.has(n) === true).length,
    lost: missing?.length,
    lostNumbers: missing?.slice(0, 20) ?? [],
    duplicated: [...(present ?? [])].filter(([, times_]) => times_ > 1).length,
    gaps: findWriteGaps(times, endedMs - beganMs),
    longestGap: measureLongestGap(times, endedMs - beganMs),
  };
}

/**
 * Matches every SQLSTATE except connection errors (08), shutdowns (57P), system errors (58) and internal errors (XX).
 */
const rollbackSqlStates = /^(?!08|57P|58|XX)[0-9A-Z]{5}$/;

/**
 * Returns `failed` for an SQLSTATE that means a rollback. Returns `uncertain` for connection errors and for errors of a
 * server that shuts down. For example, 57P01 (admin_shutdown) can interrupt a commit that is already flushed locally
 * and only waits for a standby.
 */
export function classifyWriteError(code: unknown): WriteOutcome {
  return typeof code === 'string' && rollbackSqlStates.test(code) && !/^E[A-Z]+$/.test(code) ? 'failed' : 'uncertain';
}

/** Returns the number of acknowledged writes in each second. */
export function countAcknowledgedPerSecond({ writes, beganMs, endedMs }: WriteHistory): readonly number[] {
  const counts = new Map<number, number>();
  for (const { atMs, outcome } of writes) {
    const second = Math.floor((atMs - beganMs) / 1000);
    if (outcome === 'acknowledged') counts.set(second, (counts.get(second) ?? 0) + 1);
  }
  return Array.from({ length: Math.ceil((endedMs - beganMs) / 1000) }, (_, second) => counts.get(second) ?? 0);
}
