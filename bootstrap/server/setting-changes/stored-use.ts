// Reads from the files of a stopped server what it uses of its limits.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { StateFiles } from '../../source/copy/state-files.ts';
import type { ReplicationSlot, ServerUse } from './server-use.ts';

/**
 * Offsets in ReplicationSlotOnDisk of PostgreSQL's slot.c. A persistency of 0 means that the slot survives a restart.
 */
const slotOffsets = { database: 80, persistency: 84, restart: 96, end: 104 } as const;

function parseSlot(path: string, state: Buffer, checkpoint: Lsn | undefined): ReplicationSlot[] {
  const [, name] = /^pg_replslot\/(.*)\/state$/.exec(path) ?? [];
  if (name === undefined || state.length < slotOffsets.end || state.readUInt32LE(slotOffsets.persistency) !== 0)
    return [];
  const restart = state.readBigUInt64LE(slotOffsets.restart);
  const retainedBytes = restart === 0n || checkpoint === undefined ? null : Number(checkpoint - restart);
  return [
    { name: cleanLine(name), logical: state.readUInt32LE(slotOffsets.database) !== 0, inUse: false, retainedBytes },
  ];
}

/**
 * replorigin_checkpoint has a magic number, 16 bytes for each origin, and a checksum. The names are only in the
 * catalog.
 */
function parseOrigins(file: Buffer = Buffer.alloc(0)): readonly string[] {
  return Array.from({ length: Math.floor(file.length / 16) }, (_, n) => `number ${file.readUInt16LE(4 + 16 * n)}`);
}

export function parseStoredUse(files: StateFiles, checkpoint: Lsn | undefined): ServerUse {
  return {
    slots: [...files].flatMap(([path, state]) => parseSlot(path, state, checkpoint)),
    receivers: [],
    origins: parseOrigins(files.get('pg_logical/replorigin_checkpoint')),
    prepared: [...files.keys()].filter((path) => path.startsWith('pg_twophase/')).length,
  };
}
