// Reads pg_wal for two decisions. The newest timeline shows whether the server was promoted. A comparison of WAL shows
// whether this standby has the WAL of all other nodes. If so, the standby may be promoted even if its attribute
// `data-status` marks it as out of date.
import { join } from 'node:path';
import { listDirectory, readText } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import {
  buildHistoryFileName,
  parseHistoryFile,
  type TimelineHistory,
} from '../../lib/postgres/wal/timeline-history.ts';
import { selectLaterLsn } from '../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../lib/postgres/server/queries.ts';
import { findNewestWalTimeline } from '../../lib/postgres/wal/wal-files.ts';
import { calculateWalChecksumBefore } from '../../lib/postgres/wal/wal-checksum.ts';
import { isReplicated, type AgentCall } from '../invocation.ts';
import { readPublishedHistories, needsWalComparison } from '../rules/election/wal-completeness.ts';
import { needsWalTimeline } from '../rules/election/promotion-intent.ts';
import type { ActionContext } from '../context.ts';
import { getServerStatus, type HistoryComparison, type Snapshot } from '../snapshot.ts';

/**
 * Adds the newest timeline in pg_wal to the snapshot if `needsWalTimeline` is true. Otherwise adds a comparison with
 * the other nodes' WAL if `needsWalComparison` is true.
 */
export function addLocalWalFacts(
  { action, call, user }: Pick<ActionContext, 'action' | 'call' | 'user'>,
  snapshot: Snapshot,
): Snapshot {
  if (!isReplicated(call)) return snapshot;
  if (needsWalTimeline(action, { snapshot, call }))
    return asServiceUser(user, () => ({
      ...snapshot,
      walTimeline: findNewestWalTimeline(listDirectory(join(call.parameters.pgdata, 'pg_wal'))),
    }));
  return needsWalComparison(action, { snapshot, call })
    ? { ...snapshot, comparison: asServiceUser(user, () => compareWithPeers(snapshot, call)) }
    : snapshot;
}

/**
 * Compares this node's WAL with the timeline histories and WAL checksums that the other nodes have published. Returns
 * undefined if pg_wal lacks the history file of this node's timeline, or if the server has reported no end of WAL.
 */
function compareWithPeers(snapshot: Snapshot, call: AgentCall): HistoryComparison | undefined {
  const { pgdata } = call.parameters;
  const answer = getServerStatus(snapshot);
  const lineage = answer === undefined ? undefined : readOwnHistory(answer, pgdata);
  if (lineage === undefined) return undefined;
  const sums = Object.entries(readPublishedHistories({ snapshot, call })).map(([node, other]) => [
    node,
    calculateWalChecksumBefore(pgdata, lineage, other.lineage.end),
  ]);
  return {
    lineage,
    sum: calculateWalChecksumBefore(pgdata, lineage, lineage.end),
    sums: Object.fromEntries(sums) as HistoryComparison['sums'],
  };
}

function readOwnHistory(answer: ServerStatus, data: string): TimelineHistory | undefined {
  const { timeline, systemIdentifier: systemId } = answer;
  const end = selectLaterLsn(answer.received, answer.replayed);
  const ancestors = timeline === 1 ? [] : readAncestorTimelines(timeline, data);
  return end === undefined || ancestors === undefined ? undefined : { systemId, timeline, end, ancestors };
}

function readAncestorTimelines(timeline: number, data: string): TimelineHistory['ancestors'] | undefined {
  try {
    const ancestors = parseHistoryFile(readText(join(data, 'pg_wal', buildHistoryFileName(timeline))) ?? '');
    return ancestors.length === 0 ? undefined : ancestors;
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}
