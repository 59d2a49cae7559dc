// Finds the end of WAL and the transactions in it with pg_waldump.
// https://www.postgresql.org/docs/current/pgwaldump.html
import { dirname } from 'node:path';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { extractErrors } from '../client/libpq/stderr.ts';
import { formatLsn, parseLsn, type Lsn } from './lsn.ts';
import { buildSegmentName, type WalSpan } from './timeline-history.ts';

export type WalSource = { readonly pgctl: string; readonly data: string };
type WalFormat = { readonly segmentBytes: number; readonly blockBytes: number };
type ScanStart = { readonly timeline: number; readonly from: Lsn };

function buildWaldumpArgv({ pgctl, data }: WalSource): readonly [string, ...string[]] {
  return [`${dirname(pgctl)}/pg_waldump`, '-p', `${data}/pg_wal`];
}

/** Returns the command that reads all WAL records from an LSN on, and prints only the error that stops pg_waldump. */
export function scanWalArgv(wal: WalSource, { timeline, from }: ScanStart): Argv {
  return [...buildWaldumpArgv(wal), '--quiet', `--timeline=${timeline}`, `--start=${formatLsn(from)}`];
}

/**
 * Unless it gets the names of the first and the last segment, pg_waldump reads their size from any file, and a
 * preallocated one has only zeros. The names are the second choice, because pg_waldump prints nothing if the last one
 * is missing.
 */
export async function runWaldump(
  run: (argv: Argv) => Promise<Result>,
  argv: Argv,
  nameSegments: () => readonly string[],
): Promise<Result> {
  const result = await run(argv);
  return result.stderr.includes('WAL segment size') ? run([...argv, ...nameSegments()]) : result;
}

export type ScanResult =
  | { readonly lastRecord: Lsn }
  /** There is no record at or after the start LSN. */
  | 'nothing'
  /** pg_waldump found no invalid record, and stopped because the next segment file is missing. */
  | 'to the last file';

/**
 * Returns where the command of `scanWalArgv` has stopped reading. The first unreadable record ends the WAL. Recovery
 * ends there too, because recovery and pg_waldump share the code that reads WAL.
 */
export function parseScanResult({ code, stderr, failure }: Result): ScanResult {
  if (failure !== undefined) throw new OperationalError(`pg_waldump ${failure}`);
  const at = /error in WAL record at ([0-9A-F]+\/[0-9A-F]+): /.exec(stderr)?.[1];
  if (at !== undefined) return buildScanResult(parseLsn(at));
  if (stderr.includes('could not find a valid record after')) return 'nothing';
  if (code === 0 || /could not (find|open) file "[0-9A-F]{24}"/.test(stderr)) return 'to the last file';
  throw new OperationalError(`pg_waldump: ${stderr.trim().slice(-200)}`);
}

function buildScanResult(at: Lsn | undefined): ScanResult {
  return at === undefined || at === 0n ? 'nothing' : { lastRecord: at };
}

/**
 * Returns the command that prints the record at an LSN. With `wholeSegment`, the command prints all records of the
 * segment that contains the LSN.
 */
export function printRecordsArgv(
  wal: WalSource,
  { timeline, from }: ScanStart,
  wholeSegment?: { readonly segmentBytes: number },
): Argv {
  return wholeSegment === undefined
    ? [...buildWaldumpArgv(wal), `--timeline=${timeline}`, `--start=${formatLsn(from)}`, '--limit=1']
    : [...buildWaldumpArgv(wal), buildSegmentName(timeline, from, wholeSegment.segmentBytes)];
}

/** Returns the LSN after the last record that pg_waldump has printed. */
export function parseLastRecordEnd({ stdout, failure }: Result, form: WalFormat): Lsn {
  if (failure !== undefined) throw new OperationalError(`pg_waldump ${failure}`);
  const line = stdout.trimEnd().split('\n').pop() ?? '';
  const parts = /^rmgr: (\S+)\s+len \(rec\/tot\):\s*\d+\/\s*(\d+), .*?lsn: ([0-9A-F]+\/[0-9A-F]+), .*?desc: (\S+)/.exec(
    line,
  );
  const [, manager, length, lsn, name] = parts ?? [];
  const start = parseLsn(lsn ?? '');
  if (start === undefined) throw new OperationalError(`pg_waldump printed ${JSON.stringify(line.slice(0, 100))}`);
  const end = calculateRecordEnd(start, Number(length), form);
  const segment = BigInt(form.segmentBytes);
  // A switch record occupies the rest of the segment (PostgreSQL: xlogreader.c, XLOG_SWITCH).
  return manager === 'XLOG' && name === 'SWITCH' ? ((end + segment - 1n) / segment) * segment : end;
}

/**
 * Returns the LSN after a record. A record that does not fit into a page continues after the next page's header. That
 * header has 40 bytes in the first page of a segment, and 24 in the others (xlog_internal.h).
 */
export function calculateRecordEnd(start: Lsn, length: number, { segmentBytes, blockBytes }: WalFormat): Lsn {
  const block = BigInt(blockBytes);
  const segment = BigInt(segmentBytes);
  let at = start;
  let left = BigInt(length);
  for (let room = block - (at % block); left > room; room = block - (at % block)) {
    left -= room;
    at += room;
    at += at % segment === 0n ? 40n : 24n;
  }
  return ((at + left + 7n) / 8n) * 8n;
}

/** Returns the command that prints the commits and rollbacks in a range of WAL; without `to`, up to its end. */
export function printTransactionsArgv(wal: WalSource, { timeline, from, to }: ScanStart & Partial<WalSpan>): Argv {
  const range = [
    `--timeline=${timeline}`,
    `--start=${formatLsn(from)}`,
    ...(to === undefined ? [] : [`--end=${formatLsn(to)}`]),
  ];
  return [...buildWaldumpArgv(wal), '--rmgr=Transaction', ...range];
}

export type Transaction = { readonly xid: string; readonly lsn: string; readonly committed: string };

/**
 * Matches a commit record. For `COMMIT PREPARED`, `tx` is 0, and the prepared transaction's xid comes before the
 * timestamp.
 */
const commitLinePattern =
  /tx:\s+(\d+), lsn: (\S+), .*desc: COMMIT(?:_PREPARED (\d+):)? (\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[^;]*)/;

/** Returns the commits that pg_waldump has printed. Rollbacks are left out, because losing their WAL loses no data. */
export function parseCommits({ stdout }: Result): readonly Transaction[] {
  return stdout.split('\n').flatMap((line) => {
    const found = commitLinePattern.exec(line);
    const [, own = '', lsn = '', xid = own, committed = ''] = found ?? [];
    return found === null ? [] : [{ xid, lsn, committed: committed.trim() }];
  });
}

/**
 * The commits in a range of WAL. `incomplete`: why the range may have more; undefined if pg_waldump has read it to its
 * end.
 */
export type CommitList = { readonly transactions: readonly Transaction[]; readonly incomplete?: string };

export function parseCommitList(result: Result): CommitList {
  if (result.code === 0) return { transactions: parseCommits(result) };
  // The last line of a killed program may be cut.
  const stdout = result.stdout.slice(0, result.stdout.lastIndexOf('\n') + 1);
  return {
    transactions: parseCommits({ ...result, stdout }),
    incomplete: `pg_waldump: ${result.failure ?? extractErrors(result.stderr)}`,
  };
}

/** For a range without an end, where pg_waldump stops with an error at the end of the WAL. */
export function parseOpenCommitList(result: Result): CommitList {
  try {
    parseScanResult(result);
    return { transactions: parseCommits(result) };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return parseCommitList(result);
  }
}
