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
/** The place of xlp_pageaddr in XLogPageHeaderData. */
const addressOffset = 8;

/** False for a file that PostgreSQL has prepared for later: it has zeros, or the pages of an old segment. */
function hasSegmentAt(at: Lsn, request: WalRequest, { data, user }: WalOwner): boolean {
  const { path, start } = locateSegment(data, request, at);
  const bytes = asServiceUser(user, () => readByteRange(path, { from: 0, to: walHeaderBytes }));
  const header = bytes && parseWalHeader(bytes);
  return (
    header?.address === start && header.systemId === request.systemId && header.segmentBytes === request.segmentBytes
  );
}

/** Returns the leading pages that were written for their place. */
function selectCurrentPages(chunk: Buffer, at: Lsn): Buffer {
  let end = 0;
  while (end < chunk.length && chunk.readBigUInt64LE(end + addressOffset) === at + BigInt(end)) end += pageBytes;
  return chunk.subarray(0, end);
}

/** Returns whether the WAL fills the segment. The pages after a switch of segments have no address, but belong to the finished file. */
function* readSegment(from: Lsn, request: WalRequest, owner: WalOwner): Generator<Buffer, boolean> {
  const place = locateSegment(owner.data, request, from);
  const isFinished =
    hasSegmentAt(place.start + BigInt(request.segmentBytes), request, owner) ||
    asServiceUser(owner.user, () => listStatusFiles(place).some(exists));
  for (let { offset } = place; offset < request.segmentBytes; offset += chunkBytes) {
    const range = { from: offset, to: Math.min(offset + chunkBytes, request.segmentBytes) };
    const chunk = asServiceUser(owner.user, () => readByteRange(place.path, range));
    if (chunk === undefined) throw new OperationalError(`${place.path} cannot be read`);
    const pages = isFinished ? chunk : selectCurrentPages(chunk, place.start + BigInt(offset));
    yield pages;
    if (pages.length < chunk.length) return false;
  }
  return true;
}

function* readSegments(request: WalRequest, owner: WalOwner): Generator<Buffer> {
  let at = request.from;
  while (hasSegmentAt(at, request, owner) && (yield* readSegment(at, request, owner)))
    at = locateSegment(owner.data, request, at).start + BigInt(request.segmentBytes);
}

/** Throws at once if the server lacks the first segment. */
export function readWalFrom(request: WalRequest, owner: WalOwner): Iterable<Buffer> {
  if (!hasSegmentAt(request.from, request, owner))
    throw new OperationalError(`its pg_wal lacks ${formatLsn(request.from)} of timeline ${request.timeline}`);
  return readSegments(request, owner);
}
