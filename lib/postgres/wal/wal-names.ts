// Parses the names of files in a WAL archive. https://www.postgresql.org/docs/current/continuous-archiving.html
// Source: PostgreSQL src/include/access/xlog_internal.h (XLogFileName, IsPartialXLogFileName, IsBackupHistoryFileName).

/**
 * The parts of a file name. `place`: the 16 hexadecimal digits after the timeline. Compared as text, these digits order
 * the segments of all timelines by WAL position. The name of a backup history file has the segment and the byte offset
 * where the base backup started.
 */
export type WalName =
  | { readonly kind: 'segment' | 'partial' | 'backup'; readonly timeline: number; readonly place: string }
  | { readonly kind: 'history'; readonly timeline: number };

const walNamePattern = /^([0-9A-F]{8})(?:(\.history)|([0-9A-F]{16})(?:(\.partial)|(\.[0-9A-F]{8}\.backup))?)$/;

/** Returns the parts of a file name; undefined if no file of a WAL archive has such a name. */
export function parseWalName(name: string): WalName | undefined {
  const [, id = '', history, place, partial, backup] = walNamePattern.exec(name) ?? [];
  const timeline = parseInt(id, 16);
  if (!(timeline > 0)) return undefined;
  if (history !== undefined) return { kind: 'history', timeline };
  if (place === undefined) return undefined;
  if (backup !== undefined) return { kind: 'backup', timeline, place };
  return { kind: partial === undefined ? 'segment' : 'partial', timeline, place };
}

/** Returns the number of a segment, counted from LSN 0/0. */
export function calculateSegmentNumber(place: string, segmentBytes: number): bigint {
  const perLog = 0x100000000n / BigInt(segmentBytes);
  return BigInt(`0x${place.slice(0, 8)}`) * perLog + BigInt(`0x${place.slice(8)}`);
}
