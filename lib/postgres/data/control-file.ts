// Reads LSNs and timelines from the bytes of pg_control, for programs that must not start pg_controldata. Source: PostgreSQL
// src/include/catalog/pg_control.h. These fields have the same offsets in all versions of `controlVersions`.
import type { NewestVersion } from '../versions.ts';
import type { Lsn } from '../wal/lsn.ts';

export type TimelinePosition = { readonly timeline: number; readonly at: Lsn };

export type ControlPositions = {
  /** The LSN of the last checkpoint record. */
  readonly checkpoint: TimelinePosition;
  /** The minimum recovery ending location: the data files may have changes up to this LSN. Undefined on a primary. */
  readonly minRecovery: TimelinePosition | undefined;
};

/** PG_CONTROL_VERSION by major version. Compare the offsets before you add a row. */
const controlVersions: Readonly<Record<number, number> & Record<NewestVersion, number>> = {
  12: 1201,
  13: 1300,
  14: 1300,
  15: 1300,
  16: 1300,
  17: 1700,
  18: 1800,
};
const knownVersions: readonly number[] = Object.values(controlVersions);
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
