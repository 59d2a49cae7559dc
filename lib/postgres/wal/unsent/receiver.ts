// Continues the WAL of a standby in its pg_wal, in the way of PostgreSQL's WAL receiver: in place, in order, and flushed. So each prefix of
// the work leaves valid WAL. The standby checks and replays that WAL before it promotes (WaitForWALToBecomeAvailable in xlogrecovery.c).
import { closeSync, constants, fstatSync, fsyncSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { readByteRange, readFileSize } from '../../../host/files/bounded-read.ts';
import { deleteFile, exists, listDirectory, renameFile } from '../../../host/files/disk.ts';
import { OperationalError } from '../../../host/processes/exec.ts';
import { formatLsn, walPageBytes, type Lsn } from '../lsn.ts';
import { findNewestWalTimeline, isSegmentName } from '../wal-files.ts';
import { isSegmentSize } from '../wal-header.ts';
import { listStatusFiles, locateSegment, type SegmentPlace, type WalOwner, type WalRequest } from './folder.ts';

/** `end`: the end of its WAL. `archivesAlways`: whether it has `archive_mode = always`. */
export type Standby = WalOwner & Readonly<{ systemId: string; end: Lsn; archivesAlways: () => boolean }>;

/** So much of the standby's last WAL must be equal on the other node. */
const overlapBytes = 8n * walPageBytes;
const chunkBytes = 1024 ** 2;
const { O_WRONLY, O_CREAT, O_EXCL, O_DSYNC, O_NOFOLLOW, O_NONBLOCK, O_NOCTTY } = constants;

/** The server does not report its timeline reliably without a WAL receiver, so the files decide. */
function prepareRequest({ data, systemId, end }: Standby): { request: WalRequest; overlap: Buffer } {
  const names = listDirectory(join(data, 'pg_wal'));
  const timeline = findNewestWalTimeline(names);
  const segmentBytes = readFileSize(join(data, 'pg_wal', names.findLast(isSegmentName) ?? '')) ?? 0;
  if (timeline === undefined || !isSegmentSize(segmentBytes)) throw new OperationalError('pg_wal has no segment');
  const stream = { systemId, timeline, segmentBytes };
  const { path, start } = locateSegment(data, stream, end - 1n);
  const from = end - start > overlapBytes ? end - overlapBytes - (end % walPageBytes) : start;
  const overlap = readByteRange(path, { from: Number(from - start), to: Number(end - start) });
  if (overlap === undefined) throw new OperationalError(`${path} cannot be read`);
  return { request: { ...stream, from }, overlap };
}

/** A file with holes could stop the server later, on a full disk. PostgreSQL removes `xlogtemp.*` after a crash. */
function createSegment({ path }: SegmentPlace, segmentBytes: number): void {
  const part = join(path, '..', 'xlogtemp.cfha');
  deleteFile(part);
  const handle = openSync(part, O_WRONLY | O_CREAT | O_EXCL, 0o600);
  try {
    const zeros = Buffer.alloc(chunkBytes);
    for (let done = 0; done < segmentBytes; done += chunkBytes) writeFileSync(handle, zeros);
    fsyncSync(handle);
    renameFile(part, path);
  } finally {
    closeSync(handle);
    deleteFile(part);
  }
}

function writeIntoSegment(bytes: Buffer, { path, offset }: SegmentPlace, segmentBytes: number): void {
  const handle = openSync(path, O_WRONLY | O_DSYNC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
  try {
    const found = fstatSync(handle);
    if (!found.isFile() || found.size !== segmentBytes) throw new OperationalError(`${path} is no WAL segment`);
    for (let done = 0; done < bytes.length;) done += writeSync(handle, bytes, done, bytes.length - done, offset + done);
  } finally {
    closeSync(handle);
  }
}

/** Without the mark, both nodes would archive the segment. The former primary does that when it rejoins. */
function markFinished(place: SegmentPlace, { archivesAlways }: Standby): void {
  if (listStatusFiles(place).some(exists)) return;
  writeFileSync(`${place.status}.${archivesAlways() ? 'ready' : 'done'}`, '', { flag: 'wx', mode: 0o600 });
}

function writeWal(bytes: Buffer, at: Lsn, { request, standby }: { request: WalRequest; standby: Standby }): void {
  const { segmentBytes } = request;
  for (let done = 0; done < bytes.length;) {
    const place = locateSegment(standby.data, request, at + BigInt(done));
    const part = bytes.subarray(done, done + segmentBytes - place.offset);
    if (!exists(place.path)) createSegment(place, segmentBytes);
    writeIntoSegment(part, place, segmentBytes);
    if (place.offset + part.length === segmentBytes) markFinished(place, standby);
    done += part.length;
  }
}

/** Joins small pieces, because each write waits for the disk. */
async function* joinPieces(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let waiting: Buffer[] = [];
  let bytes = 0;
  for await (const piece of pieces) {
    waiting.push(piece);
    bytes += piece.length;
    if (bytes < chunkBytes) continue;
    yield Buffer.concat(waiting);
    [waiting, bytes] = [[], 0];
  }
  if (bytes > 0) yield Buffer.concat(waiting);
}

/**
 * Appends the WAL that `fetch` delivers, if that begins with the standby's own last WAL. Returns the number of new bytes, without the zeros
 * at their end. After an error, the bytes that were written stay.
 */
export async function appendWal(
  standby: Standby,
  fetch: (request: WalRequest) => AsyncIterable<Buffer>,
): Promise<number> {
  const { request, overlap } = asServiceUser(standby.user, () => prepareRequest(standby));
  let [position, added] = [0, 0];
  for await (const chunk of joinPieces(fetch(request))) {
    const known = overlap.subarray(position, position + chunk.length);
    if (!known.equals(chunk.subarray(0, known.length)))
      throw new OperationalError(`its WAL before ${formatLsn(standby.end)} differs from this node’s`);
    const [fresh, at] = [chunk.subarray(known.length), request.from + BigInt(position + known.length)];
    asServiceUser(standby.user, () => writeWal(fresh, at, { request, standby }));
    const last = fresh.findLastIndex((byte) => byte !== 0);
    if (last >= 0) added = Number(at - standby.end) + last + 1;
    position += chunk.length;
  }
  return added;
}
