// Finds the commits that have taken something from a table before its DROP. A script of pg_dump --clean, for example,
// drops the indexes and the partitions first, each in a transaction of its own.
import { listCaches, listCreatedOrDropped } from './catalog-keys.ts';
import type { CatalogCommit, CommitPlace } from './commit-record.ts';

/** Commits that follow each other within this time count as one script. */
const scriptPauseMs = 60_000;
const listedCommits = 4;

/** `treeOids`: the table and its partitions. `nameHash`: of its name within its schema. */
type Search = { readonly oid: number; readonly treeOids: readonly number[]; readonly nameHash: number };

/** Each list has the last few commits, and the first commit of each of the last few scripts; the newest first. */
export type TableHistory = {
  /** The commits that have changed the table, and removed files. */
  readonly removals: readonly CommitPlace[];
  /** Such as DETACH PARTITION. */
  readonly otherChanges: readonly CommitPlace[];
  /** The probable DROP of a table that had the name before this one was created. */
  readonly namesake: CommitPlace | undefined;
};

/** `commits`: those before the DROP, the newest first. */
export async function readTableHistory(
  commits: AsyncIterable<CatalogCommit>,
  { oid, treeOids, nameHash }: Search,
): Promise<TableHistory> {
  const [removals, others]: [CommitPlace[], CommitPlace[]] = [[], []];
  const [tree, name] = [new Set(treeOids), new Set([nameHash])];
  const finish = (namesake?: CommitPlace): TableHistory => ({
    removals: thinOut(removals),
    otherChanges: thinOut(others),
    namesake,
  });
  for await (const commit of commits) {
    const { lsn, time, relations, removesFiles } = commit;
    for (const created of listCreatedOrDropped(commit)) tree.delete(created);
    if (!tree.has(oid)) {
      if (removesFiles && listCaches(commit, name).length >= 2) return finish({ lsn, time });
    } else if (relations.some((one) => tree.has(one))) (removesFiles ? removals : others).push({ lsn, time });
  }
  return finish();
}

function thinOut(commits: readonly CommitPlace[]): readonly CommitPlace[] {
  const starts = commits.filter(({ time }, n) => time.atMs - (commits[n + 1]?.time.atMs ?? -Infinity) > scriptPauseMs);
  return [...new Set([...commits.slice(0, listedCommits), ...starts.slice(0, listedCommits)])];
}
