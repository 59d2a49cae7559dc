// Splits WAL into records, from the newest to the oldest. pg_waldump cannot serve the search for a DROP, because it
// does not print the hash values in a commit. Source: PostgreSQL src/include/access/xlog_internal.h
// (XLogPageHeaderData) and xlogrecord.h (XLogRecord).
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatLsn, walPageBytes, type Lsn } from '../../../lib/postgres/wal/lsn.ts';

export type WalRecord = { readonly lsn: Lsn; readonly bytes: Buffer };

export const recordHeaderBytes = 24;
const pageBytes = Number(walPageBytes);
const pageFlags = { continuesRecord: 1, longHeader: 2 } as const;

const align = (bytes: number): number => Math.ceil(bytes / 8) * 8;

/** Returns false for a page that is unused, or left over in a recycled segment. */
export const startsAt = (pages: Buffer, lsn: Lsn): boolean =>
  pages.length >= pageBytes && pages.readBigUInt64LE(8) === lsn;

/**
 * Returns a function that takes consecutive segments, the newest first, and yields the records that start in each
 * before `end`. That function throws if a record is missing between two others. Only the recovery verifies the
 * checksums.
 */
export function createBackwardReader(end: Lsn): (segment: Buffer, start: Lsn) => Iterable<WalRecord> {
  let continuation: readonly Buffer[] = [];
  let expected: Lsn | undefined;
  return function* (segment, start) {
    for (let offset = segment.length - pageBytes; offset >= 0; offset -= pageBytes) {
      const page = splitPage(segment.subarray(offset, offset + pageBytes), start + BigInt(offset), continuation);
      continuation = page.continuation;
      for (const record of page.records.filter(({ lsn }) => lsn < end).reverse()) {
        if (expected !== undefined && expected !== record.lsn)
          throw new OperationalError(
            `the WAL is damaged at LSN ${formatLsn(expected)}. Name an earlier time with --to, and see cfha backup check`,
          );
        expected = record.bytes.readBigUInt64LE(8);
        yield record;
      }
    }
  };
}

/** `continuation`: the rest of a record that starts on an earlier page. */
type Page = { readonly records: readonly WalRecord[]; readonly continuation: readonly Buffer[] };

function splitPage(page: Buffer, lsn: Lsn, following: readonly Buffer[]): Page {
  if (!startsAt(page, lsn)) return { records: [], continuation: [] };
  const { from, to } = locateContinuation(page);
  const records: WalRecord[] = [];
  for (let at = align(to); at < pageBytes;) {
    const length = page.readUInt32LE(at);
    const own = page.subarray(at, at + length);
    const bytes = own.length < length ? Buffer.concat([own, ...following]) : own;
    // Zeros follow the last record. A crash can leave a record without its end.
    if (length < recordHeaderBytes || bytes.length !== length) break;
    records.push({ lsn: lsn + BigInt(at), bytes });
    at += align(length);
  }
  return { records, continuation: [page.subarray(from, to), ...(to > pageBytes ? following : [])] };
}

function locateContinuation(page: Buffer): { readonly from: number; readonly to: number } {
  const flags = page.readUInt16LE(2);
  const from = flags & pageFlags.longHeader ? 40 : 24;
  return { from, to: from + (flags & pageFlags.continuesRecord ? page.readUInt32LE(16) : 0) };
}
