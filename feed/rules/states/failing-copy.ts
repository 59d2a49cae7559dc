// Decides which initial copies fail. PostgreSQL repeats a failed copy for ever, and leaves the table in the state of a
// running copy.
import { cleanLine } from '../../../lib/host/foreign-text.ts';

/**
 * A table whose copy is unfinished. `worker`: the ID of the process that copies it. `rows`: how many rows that process
 * has read.
 */
export type Copy = Readonly<{ table: string; state: string; worker: number | undefined; rows: number | undefined }>;

/**
 * One look at a subscription. `workers`: the copying processes of the whole server. `errors`: failed copies, from
 * PostgreSQL 15 on.
 */
export type CopySample = Readonly<{ copies: readonly Copy[]; workers: readonly number[]; errors: number | undefined }>;

/**
 * Returns the tables that have kept their state through three looks, although no process stays with them. Such a table
 * may just wait for its turn. So it counts only if the server copies nothing else, or if its own copy has started and
 * the subscription has had errors.
 */
export function listStuckTables([first, second, last]: readonly [
  CopySample,
  CopySample,
  CopySample,
]): readonly string[] {
  if (last.errors === 0) return [];
  const lasting = last.workers.filter((worker) => second.workers.includes(worker));
  const unchanged = last.copies.filter((copy) =>
    first.copies.some(({ table, state }) => table === copy.table && state === copy.state),
  );
  const hasNewErrors = first.errors !== last.errors;
  const isIdle = (hasNewErrors ? lasting : last.workers).length === 0 && unchanged.length === first.copies.length;
  return unchanged
    .filter(({ worker }) => worker === undefined || !lasting.includes(worker))
    .filter(({ state }) => isIdle || (state !== 'i' && last.errors !== undefined))
    .map(({ table }) => table);
}

/**
 * Returns the last error of a table's copy in the server's log, unless the running copy has passed the row of that
 * error.
 */
export function findCopyError(log: string, { table, rows = 0 }: Copy): string | undefined {
  const context = `CONTEXT:  COPY ${table}, line `;
  const entry = log
    .split(/\b(?=(?:ERROR|FATAL|WARNING|LOG): {2})/)
    .findLast((one) => one.startsWith('ERROR') && one.includes(context));
  if (entry === undefined || rows > Number.parseInt(entry.slice(entry.indexOf(context) + context.length)))
    return undefined;
  return cleanLine([...entry.matchAll(/\b(?:ERROR|DETAIL): {2}(.*)/g)].map(([, text]) => text).join(': '), 400);
}
