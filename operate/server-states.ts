// Queries the role of PostgreSQL on all online nodes while the region is paused (`cfha pause`). A pause is Pacemaker's maintenance mode. No
// monitor runs in that mode, so the roles in the CIB may be outdated.
import { isSameNode } from '../lib/pacemaker/node-name.ts';
import { queryPrimaryHistory, withPrimaryClient } from '../agent/look/primary-connection.ts';
import type { ActionContext } from '../agent/context.ts';
import { OperationalError, type Exec } from '../lib/host/processes/exec.ts';
import type { View } from '../lib/pacemaker/cib/region-view.ts';
import { createMonitorContext, queryLocalServer } from './local-query.ts';
import { localReplicationSql, parseLocalReplication, type LocalReplication } from './status/local-server.ts';
import type { ServerState, ServerStates } from './status/pause-end.ts';

/** Returns the role of PostgreSQL on each online node. */
export async function readServerStates(view: View, exec: Exec): Promise<ServerStates> {
  const context = await createMonitorContext(view, exec);
  const row = await queryLocalServer(localReplicationSql, view, exec);
  const local = row && parseLocalReplication(row);
  const stateOf = async (name: string): Promise<ServerState> => {
    if (context === undefined)
      return { role: 'none', because: 'not queried: the service user (pgdba) does not exist on this node' };
    if (isSameNode(name, context.call.node)) return classifyLocalServer(local);
    return addStreamingState(await queryNodeServer(name, context), name, local);
  };
  const online = view.nodes.filter((node) => node.online);
  return Object.fromEntries(await Promise.all(online.map(async ({ name }) => [name, await stateOf(name)] as const)));
}

function classifyLocalServer(local: LocalReplication | undefined): ServerState {
  if (local === undefined) return { role: 'none', because: 'no connection on this node' };
  return local.role === 'primary' ? { role: 'primary' } : { role: 'standby', follows: local.behindBytes !== undefined };
}

/**
 * Returns the role of PostgreSQL on another node. The connection uses the standbys' replication settings, with the node's name instead of
 * the virtual IP.
 */
async function queryNodeServer(node: string, context: ActionContext): Promise<ServerState> {
  const call = { ...context.call, parameters: { ...context.call.parameters, master_ip: node } };
  const access = { ...context, call };
  try {
    const answer = await withPrimaryClient(access, (client) => queryPrimaryHistory(access, client));
    if ('silent' in answer) return { role: 'none', because: answer.silent.replace(/^.* failed: /, '') };
    return answer.inRecovery ? { role: 'standby', follows: undefined } : { role: 'primary' };
  } catch (error) {
    if (error instanceof OperationalError) return { role: 'none', because: error.message };
    throw error;
  }
}

/**
 * Adds to a standby's state whether the standby streams. Only the primary reports which standbys stream. If this node is not the primary,
 * `state` is returned unchanged.
 */
function addStreamingState(state: ServerState, node: string, local: LocalReplication | undefined): ServerState {
  if (state.role !== 'standby' || local?.role !== 'primary') return state;
  const sender = local.standbys.find((standby) => isSameNode(standby.node, node));
  return { role: 'standby', follows: sender?.state === 'streaming' };
}
