// Reads the WAL record of a commit that has changed the catalog.
// Source: PostgreSQL src/backend/access/rmgrdesc/xactdesc.c (ParseCommitRecord) and src/include/storage/sinval.h.
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { Moment } from '../../../lib/units/time.ts';
import { formatTime } from '../../rules/target.ts';
import { recordHeaderBytes, type WalRecord } from './wal-records.ts';

/**
 * Tells other sessions to forget a changed row of the catalog. `hash`: of the key under which the cache `cache` has
 * that row.
 */
export type Invalidation = { readonly cache: number; readonly hash: number };

export type CommitPlace = { readonly lsn: Lsn; readonly time: Moment };

export const formatCommitTime = ({ time }: CommitPlace): string => formatTime(time.atMs, time.micros);

export type CatalogCommit = CommitPlace & {
  readonly removesFiles: boolean;
  readonly invalidations: readonly Invalidation[];
  /** The OIDs of the relations that were created, changed or dropped. */
  readonly relations: readonly number[];
};

const transactionManager = 1;
/** XLOG_XACT_COMMIT and XLOG_XACT_COMMIT_PREPARED, each with XLOG_XACT_HAS_INFO. */
const commitKinds = [0x80, 0xb0];
const parts = { database: 1, subtransactions: 2, files: 4, invalidations: 8, statistics: 256 } as const;
const headerIds = { origin: 253, shortData: 255 } as const;
const invalidationBytes = 16;
const relationCache = -2;
const postgresEpochMs = Date.UTC(2000, 0, 1);

/** Returns the changes in the database with the OID `database`; undefined for any other record. */
export function parseCatalogCommit(
  { lsn, bytes }: WalRecord,
  major: number,
  database: number,
): CatalogCommit | undefined {
  if (bytes.readUInt8(17) !== transactionManager || !commitKinds.includes(bytes.readUInt8(16) & 0xf0)) return undefined;
  const data = selectMainData(bytes);
  const micros = data.readBigInt64LE(0);
  const flags = data.readUInt32LE(8);
  if (!(flags & parts.invalidations)) return undefined;
  return {
    lsn,
    time: { atMs: postgresEpochMs + Number(micros / 1000n), micros: Number(micros % 1000n) },
    removesFiles: (flags & parts.files) !== 0,
    ...parseMessages(skipToInvalidations(data.subarray(12), flags, major), database),
  };
}

function selectMainData(record: Buffer): Buffer {
  const at = recordHeaderBytes + (record.readUInt8(recordHeaderBytes) === headerIds.origin ? 3 : 0);
  return record.subarray(at + (record.readUInt8(at) === headerIds.shortData ? 2 : 5));
}

function skipToInvalidations(data: Buffer, flags: number, major: number): Buffer {
  const lists = [
    [parts.subtransactions, 4],
    [parts.files, 12],
    [parts.statistics, major < 18 ? 12 : 16],
  ] as const;
  let at = flags & parts.database ? 8 : 0;
  for (const [part, itemBytes] of lists) if (flags & part) at += 4 + itemBytes * data.readUInt32LE(at);
  return data.subarray(at);
}

/** A message with a negative number is for something other than a cache of the catalog. */
function parseMessages(list: Buffer, database: number): Pick<CatalogCommit, 'invalidations' | 'relations'> {
  const invalidations: Invalidation[] = [];
  const relations = new Set<number>();
  for (let n = 0; n < list.readUInt32LE(0); n++) {
    const at = 4 + n * invalidationBytes;
    if (list.readUInt32LE(at + 4) !== database) continue;
    const cache = list.readInt8(at);
    const value = list.readUInt32LE(at + 8);
    if (cache >= 0) invalidations.push({ cache, hash: value });
    if (cache === relationCache) relations.add(value);
  }
  return { invalidations, relations: [...relations] };
}
