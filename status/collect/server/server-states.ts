// Queries the role of PostgreSQL on all online nodes while the region is paused (`cfha pause`). A pause is Pacemaker's
// maintenance mode. No monitor runs in that mode, so the roles in the CIB may be outdated.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import type { ActionContext } from '../../../agent/context.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { createMonitorContext } from './local-query.ts';
import type { ServerState, ServerStates } from '../../judge/cluster/pause-end.ts';
import type { HealthState } from '../../../lib/postgres/server/health-state.ts';
import { queryOtherServer } from './other-server.ts';
import { readOwnServer } from './own-server.ts';

type OwnAnswer = Readonly<{ local: HealthState | undefined; isHung?: boolean; lockout?: string | undefined }>;

/** Returns the role of PostgreSQL on each online node. */
export async function readServerStates(view: View, exec: Exec): Promise<ServerStates> {
  const found = await createMonitorContext(view, exec);
  // Unlike a status, a plan can wait for a busy node.
  const context = found && { ...found, deadline: monotonicMs() + 30_000 };
  return completeServerStates(view, context, context && (await readOwnServer(context)));
}

/** Like `readServerStates`, for a caller that has asked the local server already. */
export async function completeServerStates(
  view: View,
  context: ActionContext | undefined,
  own: OwnAnswer = { local: undefined },
): Promise<ServerStates> {
  const stateOf = async (name: string): Promise<ServerState> => {
    if (context === undefined)
      return { role: 'unknown', because: 'not queried: the service user (pgdba) does not exist on this node' };
    if (isSameNode(name, context.call.node)) return classifyLocalServer(own);
    const answer = await queryOtherServer(name, context);
    if ('silent' in answer)
      return {
        role: (answer.isTimeout ?? answer.isRefusal) ? 'unknown' : 'none',
        because: answer.silent.replace(/^.* failed: /, ''),
      };
    return answer.inRecovery ? { role: 'standby', follows: streamsFrom(own.local, name) } : { role: 'primary' };
  };
  const online = view.nodes.filter((node) => node.online);
  return Object.fromEntries(await Promise.all(online.map(async ({ name }) => [name, await stateOf(name)] as const)));
}

function classifyLocalServer({ local, isHung, lockout }: OwnAnswer): ServerState {
  if (lockout !== undefined) return { role: 'unknown', because: lockout };
  if (local === undefined && isHung === true) return { role: 'unknown', because: 'no answer in time' };
  if (local === undefined) return { role: 'none', because: 'no connection on this node' };
  return local.inRecovery ? { role: 'standby', follows: local.missingBytes !== undefined } : { role: 'primary' };
}

/** Undefined unless the local server is the primary: only that one knows which standbys stream. */
function streamsFrom(local: HealthState | undefined, node: string): boolean | undefined {
  if (local?.inRecovery !== false) return undefined;
  return local.standbys.some(({ name, state }) => isSameNode(name ?? '', node) && state === 'streaming');
}
