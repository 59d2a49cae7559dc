// Searches the global server's log for the error that stops a subscription. PostgreSQL reports the text of this error
// only in the log.
// https://www.postgresql.org/docs/15/logical-replication-conflicts.html
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { parseLsn } from '../../lib/postgres/wal/lsn.ts';

/**
 * How many log lines before a CONTEXT line are searched. The message, the detail and the hint of an error come before
 * that line.
 */
const maxErrorLines = 6;

type OriginProgress = { readonly origin: string; readonly applied: string };

/**
 * Returns the last error of a subscription, with its detail. Returns undefined if there is no error, or if the failed
 * transaction was applied later.
 */
export function findPendingError(log: string, { origin, applied }: OriginProgress): string | undefined {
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

/**
 * Whether the failed transaction is still not applied. The CONTEXT line has the LSN at which that transaction's commit
 * record starts. `applied` is the LSN at the end of the last applied commit record.
 */
function isPending(context: string, applied: string): boolean {
  const commit = parseLsn(/finished at (\S+)$/.exec(context)?.[1] ?? '');
  return commit !== undefined && commit >= (parseLsn(applied) ?? 0n);
}
