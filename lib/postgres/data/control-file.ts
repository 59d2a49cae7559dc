// Reads LSNs and timelines from the bytes of pg_control, for programs that must not start pg_controldata. Source: PostgreSQL
// src/include/catalog/pg_control.h. These fields have the same offsets from PostgreSQL 12 to 18.
import type { Lsn } from '../wal/lsn.ts';

export type TimelinePosition = { readonly timeline: number; readonly at: Lsn };

export type ControlPositions = {
  /** The LSN of the last checkpoint record. */
  readonly checkpoint: TimelinePosition;
  /** The minimum recovery ending location: the data files may have changes up to this LSN. Undefined on a primary. */
  readonly minRecovery: TimelinePosition | undefined;
};

/** The values of PG_CONTROL_VERSION in PostgreSQL 12, 13 to 16, 17 and 18. */
const knownVersions: readonly number[] = [1201, 1300, 1700, 1800];
/** How many bytes from the start of pg_control `parseControlPositions` needs. */
export const pgControlBytes = 148;

/** Returns the last checkpoint and the minimum recovery point; undefined for an unknown version of pg_control. */
export function parseControlPositions(bytes: Buffer): ControlPositions | undefined {
  if (bytes.length < pgControlBytes || !knownVersions.includes(bytes.readUInt32LE(8))) return undefined;
  const checkpoint = { timeline: bytes.readUInt32LE(48), at: bytes.readBigUInt64LE(32) };
  const minRecovery = { timeline: bytes.readUInt32LE(144), at: bytes.readBigUInt64LE(136) };
  return checkpoint.timeline === 0
    ? undefined
    : { checkpoint, minRecovery: minRecovery.at === 0n ? undefined : minRecovery };
}
