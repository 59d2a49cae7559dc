// Reads how far a standby has come that does not stream yet. After a long clone it first replays the WAL of those hours
// from the archive, which the CIB does not show.
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { findNode, getAttribute, isStreaming, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import { queryOtherServer } from '../../status/collect/server/other-server.ts';

const intervalMs = 5000;

/**
 * Returns a function that gives the last known LSN of a node's standby, and asks the server at most every five seconds.
 * The result stays the same while the server does not answer, so that silence is no progress.
 */
export function watchReplayPosition(name: string | undefined, exec: Exec): (view: View) => Promise<string | undefined> {
  let position: string | undefined;
  let askedMs = monotonicMs();
  return async (view) => {
    const node = name === undefined ? undefined : findNode(view, name);
    const runs = node?.role === 'Unpromoted' && getAttribute(view, node, 'status') !== 'STOP';
    if (!runs || isStreaming(view, node) || monotonicMs() - askedMs < intervalMs) return position;
    position = (await queryPosition(node.name, view, exec)) ?? position;
    askedMs = monotonicMs();
    return position;
  };
}

async function queryPosition(node: string, view: View, exec: Exec): Promise<string | undefined> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) return undefined;
  const answer = await queryOtherServer(node, context);
  return 'answers' in answer && answer.inRecovery ? formatLsn(answer.answers.end) : undefined;
}
