// The files of the repair service, which the region-file key `feed` enables on every node.
import { unitFilePath } from '../../lib/host/processes/systemd.ts';
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';
import { buildDatabaseClientSandbox } from '../../lib/host/unit-sandbox.ts';
import { feedServiceFiles, feedServiceName } from '../../meta/feed/service.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { FeedCopy } from '../../region/file/feed-copy.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { buildWantedFile } from '../engine/wanted-file.ts';

/**
 * The unit contains the hash of the executable, so a new executable changes the unit file, and bootstrap restarts the
 * service.
 */
export function formatFeedService(maxDeletions: number | undefined, executableHash: string): string {
  const limit = maxDeletions === undefined ? [] : [`--max-deletions=${maxDeletions}`];
  const options = ['--watch=5', '--yes', `--state-file=${feedServiceFiles.state}`, ...limit];
  return formatUnit({
    comment: `cfha ${executableHash}`,
    Unit: {
      Description: 'cfha feed repair, which continues a feed after a failover',
      After: 'network.target',
      StartLimitIntervalSec: 0,
    },
    Service: [
      { ExecStart: [executablePath, 'feed', 'repair', feedServiceFiles.feed, ...options] },
      { Restart: 'always', RestartSec: 5, TimeoutStopSec: 5, SuccessExitStatus: 130 },
      // If memory runs out, the kernel should end a repair rather than PostgreSQL.
      { OOMScoreAdjust: 500 },
      buildDatabaseClientSandbox(feedServiceName),
    ],
    Install: startAtBoot,
  });
}

/** Returns the unit, the feed file and its passwords; none without the key `feed`. */
export function listFeedServiceFiles({ feed }: RegionSpec, copy: FeedCopy | undefined, executableHash: string) {
  if (feed === undefined || copy === undefined) return [];
  const unit = formatFeedService(feed.max_deletions, executableHash);
  return [
    { path: feedServiceFiles.passwords, mode: '0600', content: copy.passwords, description: 'the feed’s passwords' },
    { path: feedServiceFiles.feed, mode: '0600', content: copy.text, description: 'the copy of the feed file' },
    { path: unitFilePath(`${feedServiceName}.service`), content: unit, description: 'the repair service' },
  ].map(buildWantedFile);
}
