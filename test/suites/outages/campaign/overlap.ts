// The third judge: two sites never acknowledge commits at the same time.
import type { Commit } from '../../../harness/outages/application.ts';

/**
 * Each takeover starts a timeline. So after a site's commit, the other site may acknowledge only on a later timeline.
 * `commits` are in the order of their answers.
 */
export function judgeCommits(commits: readonly Commit[]): readonly string[] {
  let [leading] = commits;
  if (leading === undefined) return ['no writer has had a commit'];
  for (const commit of commits) {
    if (commit.timeline > leading.timeline) leading = commit;
    if (commit.address !== leading.address)
      return [`two sites acknowledge commits: ${formatCommit(leading)}, then ${formatCommit(commit)}`];
  }
  return [];
}

const formatCommit = ({ address, timeline, atMs }: Commit): string =>
  `${address} on timeline ${timeline} at ${new Date(atMs).toISOString()}`;
