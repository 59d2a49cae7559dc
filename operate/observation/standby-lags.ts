// Measures the lag of every standby. On the primary, PostgreSQL reports the lags. On any other node, the LSNs of all servers are compared.
import { queryPrimaryHistory, withPrimaryClient } from '../../agent/look/primary-connection.ts';
import type { ActionContext } from '../../agent/context.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import {
  findNode,
  findPrimaryNode,
  isStreaming,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import type { LocalReplication, StandbyLag } from '../status/local-server.ts';
import { answerLimitMs } from './silent-nodes.ts';

/**
 * Returns the lag of each standby that could be measured. `context`: the agent's connection parameters, from `createMonitorContext`. On the
 * primary, pg_stat_replication also lists subscribers, pg_receivewal and base backups. So a row counts as a standby only if it has a node's
 * name and a lag.
 */
export async function measureStandbyLags(
  view: View,
  local: LocalReplication | undefined,
  context: ActionContext | undefined,
): Promise<readonly StandbyLag[]> {
  if (local?.role === 'primary')
    return local.standbys.filter(({ node, bytes }) => Number.isFinite(bytes) && findNode(view, node) !== undefined);
  if (context === undefined) return [];
  const standbys = view.nodes.filter((node) => isStreaming(view, node));
  const others = standbys.filter(({ name }) => !isSameNode(name, context.call.node));
  const own = readOwnLag(local, context.call.node);
  return others.length === 0 ? own : [...own, ...(await measureLagsByLsn(view, others, context))];
}

function readOwnLag(local: LocalReplication | undefined, node: string): readonly StandbyLag[] {
  return local?.role === 'standby' && local.behindBytes !== undefined
    ? [{ node, state: 'streaming', bytes: Math.max(0, local.behindBytes), seconds: undefined }]
    : [];
}

/**
 * Returns the lag of each standby as the difference between the primary's end of WAL and the standby's. A standby that does not answer is
 * left out.
 */
async function measureLagsByLsn(
  view: View,
  standbys: readonly NodeView[],
  context: ActionContext,
): Promise<readonly StandbyLag[]> {
  const primary = findPrimaryNode(view);
  if (primary === undefined) return [];
  const [end, ...ends] = await Promise.all([primary, ...standbys].map(({ name }) => queryWalEnd(name, context)));
  return standbys.flatMap(({ name: node }, n) => {
    const own = ends[n];
    if (end === undefined || own === undefined) return [];
    return [{ node, state: 'streaming', bytes: Math.max(0, Number(end - own)), seconds: undefined }];
  });
}

/** Returns the end of a server's WAL, over the replication protocol; undefined without an answer in time. */
async function queryWalEnd(node: string, context: ActionContext): Promise<bigint | undefined> {
  const call = { ...context.call, parameters: { ...context.call.parameters, master_ip: node } };
  const access = { ...context, call, deadline: monotonicMs() + answerLimitMs * 2 };
  try {
    const answer = await withPrimaryClient(access, (client) => queryPrimaryHistory(access, client));
    return 'silent' in answer ? undefined : answer.answers.end;
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}
