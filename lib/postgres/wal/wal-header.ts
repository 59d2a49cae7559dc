// Reads the header of a WAL segment, which has its system identifier, timeline and LSN. Source: PostgreSQL
// src/include/access/xlog_internal.h, XLogLongPageHeaderData. Sizes in bytes: magic (2), info (2), timeline (4), page
// address (8), remaining length (4, padded to 8). Then follow system identifier (8), segment size (4) and block size
// (4). All fields have the byte order of the host. All supported hosts are little-endian.
import type { Lsn } from './lsn.ts';

export type WalHeader = {
  readonly timeline: number;
  readonly address: Lsn;
  readonly systemId: string;
  readonly segmentBytes: number;
};

export const walHeaderBytes = 40;

/** Returns true for the sizes that initdb accepts: the powers of two from 1 MB to 1 GB. */
export const isSegmentSize = (bytes: number): boolean =>
  bytes >= 1 << 20 && bytes <= 1 << 30 && (bytes & (bytes - 1)) === 0;

/** The flag XLP_LONG_HEADER, which the first page of every segment has. */
const longHeaderFlag = 0x0002;

/**
 * Returns the header of a segment; undefined if the bytes are not the beginning of one. The WAL magic numbers of all
 * PostgreSQL versions are 0xD0xx and 0xD1xx.
 */
export function parseWalHeader(bytes: Buffer): WalHeader | undefined {
  if (bytes.length < walHeaderBytes) return undefined;
  const magic = bytes.readUInt16LE(0);
  const segmentBytes = bytes.readUInt32LE(32);
  if (magic >> 9 !== 0xd0 >> 1 || (bytes.readUInt16LE(2) & longHeaderFlag) === 0 || !isSegmentSize(segmentBytes))
    return undefined;
  return {
    timeline: bytes.readUInt32LE(4),
    address: bytes.readBigUInt64LE(8),
    systemId: String(bytes.readBigUInt64LE(24)),
    segmentBytes,
  };
}
