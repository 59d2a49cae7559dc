// Reads LSNs and timelines from the bytes of pg_control, for programs that must not start pg_controldata. Source:
// PostgreSQL src/include/catalog/pg_control.h.
import type { NewestVersion } from '../versions.ts';
import type { Lsn } from '../wal/lsn.ts';

export type TimelinePosition = { readonly timeline: number; readonly at: Lsn };

export type ControlPositions = {
  /** The LSN of the last checkpoint record. */
  readonly checkpoint: TimelinePosition;
  /** The minimum recovery ending location: the data files may have changes up to this LSN. Undefined on a primary. */
  readonly minRecovery: TimelinePosition | undefined;
};

/**
 * `version`: PG_CONTROL_VERSION. `minRecoveryAt`: the offset of the minimum recovery point, which its timeline follows.
 */
type ControlLayout = { readonly version: number; readonly minRecoveryAt: number };

/** By major version. The suite `versions` compares each supported row with pg_controldata. */
const layouts: Readonly<Record<number, ControlLayout> & Record<NewestVersion, ControlLayout>> = {
  12: { version: 1201, minRecoveryAt: 136 },
  13: { version: 1300, minRecoveryAt: 136 },
  14: { version: 1300, minRecoveryAt: 136 },
  15: { version: 1300, minRecoveryAt: 136 },
  16: { version: 1300, minRecoveryAt: 136 },
  17: { version: 1700, minRecoveryAt: 136 },
  18: { version: 1800, minRecoveryAt: 136 },
  19: { version: 1905, minRecoveryAt: 144 },
};

/** How many bytes from the start of pg_control `parseControlPositions` needs. */
export const pgControlBytes = 156;

/** Returns the last checkpoint and the minimum recovery point; undefined for an unknown version of pg_control. */
export function parseControlPositions(bytes: Buffer): ControlPositions | undefined {
  if (bytes.length < pgControlBytes) return undefined;
  const offset = Object.values(layouts).find(({ version }) => version === bytes.readUInt32LE(8))?.minRecoveryAt;
  if (offset === undefined) return undefined;
  const checkpoint = { timeline: bytes.readUInt32LE(48), at: bytes.readBigUInt64LE(32) };
  const minRecovery = { timeline: bytes.readUInt32LE(offset + 8), at: bytes.readBigUInt64LE(offset) };
  return checkpoint.timeline === 0
    ? undefined
    : { checkpoint, minRecovery: minRecovery.at === 0n ? undefined : minRecovery };
}
