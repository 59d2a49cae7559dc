// Reads a server's WAL from an LSN to its end, without that server. The reader of the WAL checks the records.
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { readByteRange } from '../../../host/files/bounded-read.ts';
import { exists } from '../../../host/files/disk.ts';
import { OperationalError } from '../../../host/processes/exec.ts';
import { formatLsn, walPageBytes, type Lsn } from '../lsn.ts';
import { parseWalHeader, walHeaderBytes } from '../wal-header.ts';
import { listStatusFiles, locateSegment, type WalOwner, type WalRequest } from './folder.ts';

const chunkBytes = 1024 ** 2;
const pageBytes = Number(walPageBytes);
/** The places of xlp_tli and xlp_pageaddr in XLogPageHeaderData. */
const timelineOffset = 4;
const addressOffset = 8;

/**
 * Returns the timeline of a segment's first page; undefined for a file that has zeros, or the pages of an earlier
 * segment.
 */
function readFirstTimeline(at: Lsn, request: WalRequest, { data, user }: WalOwner): number | undefined {
  const { path, start } = locateSegment(data, request, at);
  const bytes = asServiceUser(user, () => readByteRange(path, { from: 0, to: walHeaderBytes }));
  const header = bytes && parseWalHeader(bytes);
  const isCurrent = header?.address === start && header.systemId === request.systemId;
  return isCurrent && header.segmentBytes === request.segmentBytes ? header.timeline : undefined;
}

/**
 * A promotion recycles the old timeline's later segments under their own numbers, so their pages have the right
 * addresses.
 */
const hasNextSegment = (at: Lsn, request: WalRequest, owner: WalOwner): boolean =>
  readFirstTimeline(locateSegment(owner.data, request, at).start + BigInt(request.segmentBytes), request, owner) ===
  request.timeline;

/** Returns the leading pages that were written for their place, on `timeline` or a later one. */
function selectCurrentPages(chunk: Buffer, at: Lsn, timeline: number): Buffer {
  const isCurrent = (page: number): boolean =>
    chunk.readBigUInt64LE(page + addressOffset) === at + BigInt(page) &&
    chunk.readUInt32LE(page + timelineOffset) >= timeline;
  let end = 0;
  while (end < chunk.length && isCurrent(end)) end += pageBytes;
  return chunk.subarray(0, end);
}

/**
 * Returns whether another segment follows. The pages after a switch of segments have no address, but belong to the
 * finished file.
 */
function* readSegment(from: Lsn, request: WalRequest, owner: WalOwner): Generator<Buffer, boolean> {
  const place = locateSegment(owner.data, request, from);
  const timeline = readFirstTimeline(from, request, owner) ?? Infinity;
  const continues = hasNextSegment(from, request, owner);
  const isFinished = continues || asServiceUser(owner.user, () => listStatusFiles(place).some(exists));
  for (let { offset } = place; offset < request.segmentBytes; offset += chunkBytes) {
    const range = { from: offset, to: Math.min(offset + chunkBytes, request.segmentBytes) };
    const chunk = asServiceUser(owner.user, () => readByteRange(place.path, range));
    if (chunk === undefined) throw new OperationalError(`${place.path} cannot be read`);
    const pages = isFinished ? chunk : selectCurrentPages(chunk, place.start + BigInt(offset), timeline);
    yield pages;
    if (pages.length < chunk.length) break;
  }
  return continues;
}

function* readSegments(request: WalRequest, owner: WalOwner): Generator<Buffer> {
  let at = request.from;
  while (yield* readSegment(at, request, owner))
    at = locateSegment(owner.data, request, at).start + BigInt(request.segmentBytes);
}

/** Throws at once if the server lacks the first segment. */
export function readWalFrom(request: WalRequest, owner: WalOwner): Iterable<Buffer> {
  if (readFirstTimeline(request.from, request, owner) === undefined)
    throw new OperationalError(`its pg_wal lacks ${formatLsn(request.from)} of timeline ${request.timeline}`);
  return readSegments(request, owner);
}
