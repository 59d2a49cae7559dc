// Recognizes the commits that may have dropped a table, by the hash of its name (docs/decisions/0056).
// Source: PostgreSQL src/backend/utils/cache/catcache.c (CatalogCacheComputeHashValue) and src/include/common/hashfn.h (murmurhash32).
import type { CatalogCommit, Invalidation } from './commit-record.ts';

/** The hashes are those of `hashname()`, without a sign. `schemaOid`: undefined if no schema has that name now. */
export type NameKeys = {
  readonly databaseOid: number;
  readonly schemaOid: number | undefined;
  readonly schemaHash: number;
  readonly tableHash: number;
};

/** The returned function must get all commits, the newest first, because it learns from them which schemas had the name earlier. */
export function createDropFilter(keys: NameKeys): (commit: CatalogCommit) => boolean {
  const hashInSchema = (oidHash: number): number => (keys.tableHash ^ ((oidHash << 8) | (oidHash >>> 24))) >>> 0;
  const wanted = new Set(keys.schemaOid === undefined ? [] : [hashInSchema(hashOid(keys.schemaOid))]);
  return ({ invalidations, removesFiles }) => {
    const own = invalidations.filter(({ database }) => database === keys.databaseOid);
    for (const { hash } of listSchemaOids(own, keys.schemaHash)) wanted.add(hashInSchema(hash));
    // A table and its row type have the same key in two caches. TRUNCATE and a rewrite leave the type alone.
    const caches = new Set(own.filter(({ hash }) => wanted.has(hash)).map(({ cache }) => cache));
    return removesFiles && caches.size >= 2;
  };
}

/** The numbers of the caches depend on the version, but NAMESPACEOID always follows NAMESPACENAME. */
function listSchemaOids(invalidations: readonly Invalidation[], schemaHash: number): readonly Invalidation[] {
  const byName = new Set(invalidations.filter(({ hash }) => hash === schemaHash).map(({ cache }) => cache));
  return invalidations.filter(({ cache }) => byName.has(cache - 1));
}

function hashOid(oid: number): number {
  const first = Math.imul(oid ^ (oid >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
