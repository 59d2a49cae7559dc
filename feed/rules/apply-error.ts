// Finds in the log of the global server why it rejects a change. PostgreSQL has the text of this error nowhere else.
// https://www.postgresql.org/docs/15/logical-replication-conflicts.html
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { parseLsn } from '../../lib/postgres/wal/lsn.ts';

/** An error has its message, a detail and a hint before its context. */
const maxErrorLines = 6;

type Progress = { readonly origin: string; readonly applied: string };

/** Returns the last error of a subscription with its detail; undefined if there is none, or if its transaction was applied since then. */
export function findPendingError(log: string, { origin, applied }: Progress): string | undefined {
  const lines = log.split('\n');
  const at = lines.findLastIndex((line) =>
    line.includes(`CONTEXT:  processing remote data for replication origin "${origin}"`),
  );
  const before = lines.slice(Math.max(0, at - maxErrorLines), Math.max(0, at));
  const start = before.findLastIndex((line) => /\b(ERROR|FATAL|LOG): {2}/.test(line));
  if (before[start]?.includes('ERROR:  ') !== true || !isPending(lines[at] ?? '', applied)) return undefined;
  const texts = before.slice(start).flatMap((line) => /\b(?:ERROR|DETAIL): {2}(.*)/.exec(line)?.[1] ?? []);
  return cleanLine(texts.join(': '), 400);
}

/** The context has the beginning of the commit record, and `applied` is the end of one. */
function isPending(context: string, applied: string): boolean {
  const commit = parseLsn(/finished at (\S+)$/.exec(context)?.[1] ?? '');
  return commit !== undefined && commit >= (parseLsn(applied) ?? 0n);
}
