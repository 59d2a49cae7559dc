// Recognizes the commits at which a table that is gone now may have lost its name: by a DROP, or by a renaming
// (docs/decisions/0056).
import {
  combineHashes,
  hashInteger,
  hasRenamed,
  listCaches,
  listCreatedOrDropped,
  listOidHashes,
} from './catalog-keys.ts';
import type { CatalogCommit, CommitPlace } from './commit-record.ts';

/** The hashes are those of `hashname()`, without a sign. `schemaOid`: undefined if no schema has that name now. */
export type NameKeys = {
  readonly databaseOid: number;
  readonly schemaOid: number | undefined;
  readonly schemaHash: number;
  readonly tableHash: number;
};

/** A commit has no names, so only the data before it show which of its relations had the wanted one. */
export type Suspect = CommitPlace & {
  /** The relations that this commit has dropped. */
  readonly dropped: readonly number[];
  /** True if the commit may also have given the name to a table, or taken it away. */
  readonly renames: boolean;
  /** The DROP of each relation that existed before the commit, and is gone. Valid until the search continues. */
  readonly drops: ReadonlyMap<number, CommitPlace>;
};

/**
 * The returned function must get all commits, the newest first, because it learns from them which relations existed,
 * and which schemas had the name. `liveRelations`: the OIDs at the end of the WAL. A DROP counts only if it `isInTime`.
 */
export function createDropFilter(
  { schemaOid, schemaHash, tableHash }: NameKeys,
  liveRelations: readonly number[],
  isInTime: (commit: CommitPlace) => boolean,
): (commit: CatalogCommit) => Suspect | undefined {
  const wanted = new Set(schemaOid === undefined ? [] : [combineHashes(tableHash, hashInteger(schemaOid))]);
  const existing = new Set(liveRelations);
  const drops = new Map<number, CommitPlace>();
  const stepBack = (oid: number, place: CommitPlace): void => {
    drops.delete(oid);
    const wasCreated = existing.delete(oid);
    if (wasCreated) return;
    existing.add(oid);
    if (isInTime(place)) drops.set(oid, place);
  };
  return (commit) => {
    const place = { lsn: commit.lsn, time: commit.time };
    for (const oid of listCreatedOrDropped(commit)) stepBack(oid, place);
    const ofSchema = listCaches(commit, new Set([schemaHash]));
    for (const hash of ofSchema.flatMap((cache) => listOidHashes(commit, cache)))
      wanted.add(combineHashes(tableHash, hash));
    // A table and its row type have the same key in two caches. TRUNCATE and a rewrite leave the type alone.
    const ofTable = listCaches(commit, wanted);
    const gone = ofTable.length < 2 ? [] : commit.relations.filter((oid) => drops.has(oid));
    const dropped = gone.filter((oid) => drops.get(oid) === place);
    const isRenamed = (cache: number): boolean => hasRenamed(commit, cache);
    const renames = [gone.length > 0 && ofTable.every(isRenamed), drops.size > 0 && ofSchema.some(isRenamed)].includes(
      true,
    );
    return dropped.length > 0 || renames ? { ...place, dropped, renames, drops } : undefined;
  };
}
