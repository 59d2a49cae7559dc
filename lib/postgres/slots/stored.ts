// Reads the replication slots in a data directory, without its server. Call these functions as the directory's owner.
// Source: PostgreSQL src/backend/replication/slot.c (ReplicationSlotOnDisk) and src/include/replication/slot.h.
import { join } from 'node:path';
import { readHead } from '../../host/files/bounded-read.ts';
import { exists, listDirectory } from '../../host/files/disk.ts';
import type { Lsn } from '../wal/lsn.ts';

/** A slot that outlives its client's session. */
export type SlotState = {
  readonly name: string;
  readonly isLogical: boolean;
  /** False if the server has removed WAL or rows that the slot needs. */
  readonly isValid: boolean;
  /** True if the slot keeps vacuum from removing rows. */
  readonly holdsRows: boolean;
  /** The oldest WAL that the slot needs; undefined if it retains none. */
  readonly restartLsn: Lsn | undefined;
  /** The end of the changes that the consumer of a logical slot has confirmed. */
  readonly confirmedLsn: Lsn;
  /** The columns `failover` and `synced` of PostgreSQL 17. */
  readonly isFailover: boolean;
  readonly isSynced: boolean;
};

/** `isOfPrimary`: the slot has `primaryMark`. */
export type StoredSlot = SlotState & { readonly isOfPrimary: boolean };

/**
 * A file in the folder of a slot that belongs to the role of the primary. On a standby it tells such a slot from one
 * that was created there. PostgreSQL ignores the file, and removes it with the slot.
 */
export const primaryMark = 'cfha_primary';

/** The slot names that PostgreSQL accepts. */
export const slotNamePattern = /^[a-z0-9_]{1,63}$/;

const magic = 0x1051ca1;
const headerBytes = 16;
const maxStateBytes = 1024;

/** The same in PostgreSQL 13 to 19. The last two fields exist from version 5 of the file on. */
const offsets = {
  version: 8,
  length: 12,
  name: 16,
  database: 80,
  persistency: 84,
  xmins: 88,
  restart: 96,
  invalidated: 104,
  confirmed: 112,
  synced: 193,
  failover: 194,
} as const;

function isWholeState(bytes: Buffer): boolean {
  return (
    bytes.length >= offsets.confirmed + 8 &&
    bytes.readUInt32LE(0) === magic &&
    bytes.readUInt32LE(offsets.length) === bytes.length - headerBytes
  );
}

/** Returns the content of a file `state`; undefined for a temporary slot, and for other bytes. */
export function parseSlotState(bytes: Buffer): SlotState | undefined {
  if (!isWholeState(bytes) || bytes.readUInt32LE(offsets.persistency) !== 0) return undefined;
  const version = bytes.readUInt32LE(offsets.version);
  const restartLsn = bytes.readBigUInt64LE(offsets.restart);
  // Before PostgreSQL 16 the field is an LSN. Later it is a cause, followed by padding.
  const invalidated = bytes.subarray(offsets.invalidated, offsets.invalidated + (version < 3 ? 8 : 4));
  return {
    name: bytes.toString('latin1', offsets.name, bytes.indexOf(0, offsets.name)),
    isLogical: bytes.readUInt32LE(offsets.database) !== 0,
    isValid: invalidated.every((byte) => byte === 0),
    holdsRows: bytes.readBigUInt64LE(offsets.xmins) !== 0n,
    restartLsn: restartLsn === 0n ? undefined : restartLsn,
    confirmedLsn: bytes.readBigUInt64LE(offsets.confirmed),
    isFailover: version >= 5 && bytes[offsets.failover] === 1,
    isSynced: version >= 5 && bytes[offsets.synced] === 1,
  };
}

export const locateSlot = (data: string, name: string): string => join(data, 'pg_replslot', name);

/** Returns undefined if the slot has just been dropped. PostgreSQL replaces the file atomically. */
export function readSlotState(data: string, name: string): Buffer | undefined {
  return readHead(join(locateSlot(data, name), 'state'), maxStateBytes);
}

/** The positions of a running server's slots may be later than those in the files. */
export function listStoredSlots(data: string): readonly StoredSlot[] {
  const names = listDirectory(join(data, 'pg_replslot')).filter((name) => slotNamePattern.test(name));
  return names.toSorted().flatMap((name) => {
    const bytes = readSlotState(data, name);
    const state = bytes && parseSlotState(bytes);
    return state === undefined ? [] : [{ ...state, isOfPrimary: exists(join(locateSlot(data, name), primaryMark)) }];
  });
}
