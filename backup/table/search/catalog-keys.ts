// Tells from the hashes in a commit which rows of the catalog it has changed.
// Source: PostgreSQL src/backend/utils/cache/catcache.c (CatalogCacheComputeHashValue, PrepareToInvalidateCacheTuple)
// and src/include/common/hashfn.h (murmurhash32).
import type { CatalogCommit } from './commit-record.ts';

export function hashInteger(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}

/** Returns the hash of a key of two columns. */
export const combineHashes = (first: number, second: number): number =>
  (first ^ ((second << 8) | (second >>> 24))) >>> 0;

/** The attnum of cmax. */
const systemColumnHash = hashInteger(-5);

/**
 * Returns the relations that a commit has either created or dropped: nothing else writes the row of a system column. A
 * relation that has existed only within the transaction, as for a rewrite, has that row written twice.
 */
export function listCreatedOrDropped({ invalidations, relations }: CatalogCommit): readonly number[] {
  const byHash = Map.groupBy(invalidations, ({ hash }) => hash);
  return relations.filter((oid) => byHash.get(combineHashes(hashInteger(oid), systemColumnHash))?.length === 1);
}

/** Returns the caches in which a commit has changed a row with one of these keys. */
export function listCaches({ invalidations }: CatalogCommit, hashes: ReadonlySet<number>): readonly number[] {
  return [...new Set(invalidations.filter(({ hash }) => hashes.has(hash)).map(({ cache }) => cache))];
}

/**
 * The numbers of the caches depend on the version. But for schemas, relations and types, the cache by OID follows the
 * one by name.
 */
export function listOidHashes({ invalidations }: CatalogCommit, cacheByName: number): readonly number[] {
  return invalidations.filter(({ cache }) => cache === cacheByName + 1).map(({ hash }) => hash);
}

/** A renamed row is listed under two names, and under one OID. */
export function hasRenamed(commit: CatalogCommit, cacheByName: number): boolean {
  return (
    commit.invalidations.filter(({ cache }) => cache === cacheByName).length > listOidHashes(commit, cacheByName).length
  );
}
