// Measures the WAL in pg_wal that a recovery has yet to replay. Call it as the service user.
import { readByteRange } from '../../host/files/bounded-read.ts';
import { listDirectory } from '../../host/files/disk.ts';
import { isSegmentName, matchesSegmentName } from '../wal/wal-files.ts';
import { parseWalHeader, walHeaderBytes } from '../wal/wal-header.ts';

/**
 * Returns the bytes from the start of `segment` to the end of the last written segment; undefined if pg_wal lacks
 * `segment`.
 */
export function measureWalFrom(segment: string, data: string): number | undefined {
  const readHeader = (name: string): Buffer | undefined =>
    readByteRange(`${data}/pg_wal/${name}`, { from: 0, to: walHeaderBytes });
  const header = parseWalHeader(readHeader(segment) ?? Buffer.alloc(0));
  if (header === undefined) return undefined;
  // Of several files for one position, the map keeps that of the newest timeline.
  const names = listDirectory(`${data}/pg_wal`).filter(isSegmentName).toSorted();
  const byPosition = new Map(names.map((name) => [name.slice(8), name]));
  const positions = [...byPosition.keys()].filter((position) => position >= segment.slice(8)).toSorted();
  // Recycled segments follow the written ones. There may be thousands of both, so this is a binary search.
  let written = 0;
  let recycled = positions.length;
  while (written < recycled) {
    const middle = Math.floor((written + recycled) / 2);
    const name = byPosition.get(positions[middle] ?? '') ?? '';
    if (matchesSegmentName(name, readHeader(name))) written = middle + 1;
    else recycled = middle;
  }
  return written * header.segmentBytes;
}
