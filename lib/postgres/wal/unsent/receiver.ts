// Continues the WAL of a standby in its pg_wal, in the way of PostgreSQL's WAL receiver: in place, in order, and
// flushed. So each prefix of the work leaves valid WAL. The standby checks that WAL, and replays it before it promotes;
// see replay.ts for the exception.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { asServiceUser } from '../../../host/files/as-owner.ts';
import { readByteRange, readFileSize } from '../../../host/files/bounded-read.ts';
import { exists, listDirectory, replaceFile } from '../../../host/files/disk.ts';
import { createZeroedFile, overwriteRange, type SizedFile } from '../../../host/storage/fixed-size-file.ts';
import { OperationalError } from '../../../host/processes/exec.ts';
import { findLackOfRoom } from '../../data/disk-space.ts';
import { formatLsn, walPageBytes, type Lsn } from '../lsn.ts';
import { findNewestWalTimeline, isSegmentName } from '../wal-files.ts';
import { isSegmentSize } from '../wal-header.ts';
import { listStatusFiles, locateSegment, type SegmentPlace, type WalOwner, type WalRequest } from './folder.ts';

/** `archivesAlways`: whether it has `archive_mode = always`. */
export type Standby = WalOwner &
  Readonly<{ systemId: string; received: Lsn; replayed: Lsn; archivesAlways: () => boolean }>;

/** `overlap`: the standby's WAL from the start of the request to `end`. */
type Plan = Readonly<{ request: WalRequest; overlap: Buffer; end: Lsn }>;

/** So much of the standby's last WAL must be equal on the other node. */
const overlapBytes = 8n * walPageBytes;
const chunkBytes = 1024 ** 2;

/** The promotion needs a segment for the new timeline, and the first commits need more. */
const reservedSegments = 3;

/** The replay of a switch of segments jumps to the next one, also if the zeros before it have not arrived. */
function findEnd({ received, replayed }: Standby, segmentBytes: bigint): Lsn {
  const hasJumped = replayed % segmentBytes === 0n && replayed - received < segmentBytes;
  return received > replayed || hasJumped ? received : replayed;
}

/** The server does not report its timeline reliably without a WAL receiver, so the files decide. */
function prepareRequest(standby: Standby): Plan {
  const { data, systemId } = standby;
  const names = listDirectory(join(data, 'pg_wal'));
  const timeline = findNewestWalTimeline(names);
  const segmentBytes = readFileSize(join(data, 'pg_wal', names.findLast(isSegmentName) ?? '')) ?? 0;
  if (timeline === undefined || !isSegmentSize(segmentBytes)) throw new OperationalError('pg_wal has no segment');
  const end = findEnd(standby, BigInt(segmentBytes));
  const stream = { systemId, timeline, segmentBytes };
  const { path, start } = locateSegment(data, stream, end - 1n);
  const from = end - start > overlapBytes ? end - overlapBytes - (end % walPageBytes) : start;
  const overlap = readByteRange(path, { from: Number(from - start), to: Number(end - start) });
  if (overlap === undefined) throw new OperationalError(`${path} cannot be read`);
  return { request: { ...stream, from }, overlap, end };
}

/** A data directory may be readable for its group. */
const readFileMode = (data: string): number => statSync(data).mode & 0o640;

function createSegment(file: SizedFile, data: string): void {
  const lack = findLackOfRoom(join(data, 'pg_wal'), (1 + reservedSegments) * file.size);
  if (lack !== undefined) throw new OperationalError(lack);
  // PostgreSQL removes a leftover with this prefix after a crash.
  createZeroedFile(file, join(data, 'pg_wal', 'xlogtemp.cfha'), readFileMode(data));
}

/** Without the mark, both nodes would archive the segment. The former primary does that when it rejoins. */
function markFinished(place: SegmentPlace, { archivesAlways, user, data }: Standby): void {
  if (listStatusFiles(place).some(exists)) return;
  replaceFile(`${place.status}.${archivesAlways() ? 'ready' : 'done'}`, '', {
    uid: user.uid,
    gid: user.gid,
    mode: readFileMode(data),
  });
}

function writeWal(bytes: Buffer, at: Lsn, { request, standby }: { request: WalRequest; standby: Standby }): void {
  const { segmentBytes } = request;
  for (let done = 0; done < bytes.length;) {
    const place = locateSegment(standby.data, request, at + BigInt(done));
    const part = bytes.subarray(done, done + segmentBytes - place.offset);
    const file = { path: place.path, size: segmentBytes };
    if (!exists(place.path)) createSegment(file, standby.data);
    overwriteRange(file, place.offset, part);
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
 * Appends the WAL that `fetch` delivers, if that begins with the standby's own last WAL. Returns the number of new
 * bytes, without the zeros at their end. After an error, the bytes that were written stay.
 */
export async function appendWal(
  standby: Standby,
  fetch: (request: WalRequest) => AsyncIterable<Buffer>,
): Promise<number> {
  const { request, overlap, end } = asServiceUser(standby.user, () => prepareRequest(standby));
  let position = 0;
  let added = 0;
  for await (const chunk of joinPieces(fetch(request))) {
    const known = overlap.subarray(position, position + chunk.length);
    if (!known.equals(chunk.subarray(0, known.length)))
      throw new OperationalError(`its WAL before ${formatLsn(end)} differs from this node’s`);
    const fresh = chunk.subarray(known.length);
    const at = request.from + BigInt(position + known.length);
    asServiceUser(standby.user, () => writeWal(fresh, at, { request, standby }));
    const last = fresh.findLastIndex((byte) => byte !== 0);
    if (last >= 0) added = Number(at - end) + last + 1;
    position += chunk.length;
  }
  return added;
}
