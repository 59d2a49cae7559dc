// The form of a file in the archive: a plain copy, or a compressed segment under the same name. Every reader of the
// archive goes through this file. docs/decisions/0060.
//
// A compressed segment has two frames of Zstandard (RFC 8878). The first is a skippable frame, which `zstd` ignores.
// That frame has the segment's header and the file's size, so that a listing need not decompress anything. The second
// frame has the segment and a checksum.
import { compressFrame, decompressFrame } from '../../../lib/host/zstd.ts';
import { isSegmentSize, parseWalHeader, walHeaderBytes, type WalHeader } from '../../../lib/postgres/wal/wal-header.ts';
import {
  copyBytes,
  findDifference,
  findFirstDifference,
  readFileSize,
  readFirstBytes,
  writeBytes,
  type Difference,
  type FileCopy,
  type FileSystem,
} from '../disk.ts';
import { ExpectedError } from '../outcome.ts';

const skippableMagic = 0x184d2a5c;
const offsets = { frameBytes: 4, fileBytes: 8, header: 12 } as const;
const prefixBytes = offsets.header + walHeaderBytes;

/** What the start of a compressed file says: the segment's header, and the size that the file must have. */
export type CompressedSegment = { readonly header: WalHeader; readonly fileBytes: number };

/** Returns undefined for a file that is not a compressed segment. */
export function inspectCompressed(disk: FileSystem, path: string): CompressedSegment | undefined {
  const prefix = readFirstBytes(disk, path, prefixBytes);
  const header = parseWalHeader(prefix.subarray(offsets.header));
  if (header === undefined || prefix.readUInt32LE(0) !== skippableMagic) return undefined;
  return { header, fileBytes: prefix.readUInt32LE(offsets.fileBytes) };
}

/** Returns the header of a plain or compressed segment; undefined for any other file. */
export function readStoredHeader(disk: FileSystem, path: string): WalHeader | undefined {
  return inspectCompressed(disk, path)?.header ?? parseWalHeader(readFirstBytes(disk, path, walHeaderBytes));
}

/**
 * Returns the compressed form of a segment; undefined if the segment must be stored plain. That is so if compression
 * saves nothing, or if the result has the size of a segment, which a listing takes for a plain file.
 */
export function compressSegment(segment: Buffer): Buffer | undefined {
  const frame = compressFrame(segment);
  const fileBytes = prefixBytes + frame.length;
  if (fileBytes > segment.length || isSegmentSize(fileBytes)) return undefined;
  return Buffer.concat([buildPrefix(segment, fileBytes), frame]);
}

function buildPrefix(segment: Buffer, fileBytes: number): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeUInt32LE(skippableMagic);
  prefix.writeUInt32LE(prefixBytes - offsets.fileBytes, offsets.frameBytes);
  prefix.writeUInt32LE(fileBytes, offsets.fileBytes);
  segment.copy(prefix, offsets.header, 0, walHeaderBytes);
  return prefix;
}

export class DamagedFileError extends ExpectedError {
  constructor(path: string, reason: string) {
    super(`${path} is damaged: ${reason}`);
  }
}

/**
 * Returns the segment in a compressed file; undefined for a plain file. Throws `DamagedFileError` unless every byte is
 * as written.
 */
function readCompressed(disk: FileSystem, path: string): Buffer | undefined {
  const found = inspectCompressed(disk, path);
  if (found === undefined) return undefined;
  const bytes = readFileSize(disk, path);
  if (bytes !== found.fileBytes)
    throw new DamagedFileError(path, `the compressed file has ${bytes} bytes instead of ${found.fileBytes}`);
  const file = readFirstBytes(disk, path, bytes);
  const segment = decompressSegment(path, file.subarray(prefixBytes), found.header);
  if (!buildPrefix(segment, bytes).equals(file.subarray(0, prefixBytes)))
    throw new DamagedFileError(path, 'the start of the compressed file does not fit its content');
  return segment;
}

function decompressSegment(path: string, frame: Buffer, { segmentBytes }: WalHeader): Buffer {
  try {
    return decompressFrame(frame, segmentBytes);
  } catch (error) {
    throw new DamagedFileError(path, `the file cannot be decompressed (${(error as Error).message})`);
  }
}

/** Copies a file out of the archive in its original form, and returns the size of the copy. */
export function copyStoredFile(disk: FileSystem, copy: FileCopy): number {
  const segment = readCompressed(disk, copy.from);
  if (segment === undefined) return copyBytes(disk, copy);
  writeBytes(disk, segment, copy);
  return segment.length;
}

/** Compares a file with the original form of an archived one. Returns undefined if they are equal. */
export function compareWithStoredFile(disk: FileSystem, path: string, stored: string): Difference | undefined {
  const theirs = readCompressed(disk, stored);
  if (theirs === undefined) return findDifference(disk, path, stored);
  const ours = readFirstBytes(disk, path, readFileSize(disk, path));
  const at = findFirstDifference(ours, theirs);
  return at === undefined ? undefined : { at, sizes: [ours.length, theirs.length] };
}
