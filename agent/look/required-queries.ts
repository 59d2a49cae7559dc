// Selects the queries that an action needs: to the server, to the CIB, to both or to none.
import { isReplicated, needsRoleNotifications, type AgentCall } from '../invocation.ts';
import type { Action } from '../decide.ts';

/** `session`: the action queries the PostgreSQL server. `cluster`: the action reads the CIB. */
export type RequiredQueries = { readonly session: boolean; readonly cluster: boolean };

const serverAndClusterQueries: RequiredQueries = { session: true, cluster: true };
const noQueries: RequiredQueries = { session: false, cluster: false };

const queriesByAction = {
  monitor: () => serverAndClusterQueries,
  start: () => serverAndClusterQueries,
  promote: () => serverAndClusterQueries,
  // The agent stops a server without querying it, because the server might not answer.
  demote: () => ({ session: false, cluster: true }),
  stop: () => ({ session: false, cluster: true }),
  notify: selectNotifyQueries,
} as const satisfies Record<Action, (call: AgentCall) => RequiredQueries>;

export function selectQueries(action: Action, call: AgentCall): RequiredQueries {
  const needed = queriesByAction[action](call);
  return isReplicated(call)
    ? needed
    : { session: needed.session, cluster: call.parameters.check_wal_receiver && needed.cluster };
}

const selectAllQueriesIf = (isNeeded: boolean): RequiredQueries => (isNeeded ? serverAndClusterQueries : noQueries);

function selectNotifyQueries(call: AgentCall): RequiredQueries {
  if (call.notification === undefined || !isReplicated(call)) return noQueries;
  const { type, operation, promoted, demoting } = call.notification;
  switch (`${type}-${operation}` as const) {
    case 'post-start':
    case 'post-stop':
      return selectAllQueriesIf(promoted[0] === call.node);
    case 'post-demote':
      return selectAllQueriesIf(
        call.parameters.election === 'published' ? needsRoleNotifications(call) : !demoting.includes(call.node),
      );
    case 'post-promote':
      return { session: false, cluster: needsRoleNotifications(call) };
    case 'pre-promote':
      return { session: false, cluster: call.parameters.rep_mode === 'sync' && call.members.length > 2 };
    case 'pre-start':
    case 'pre-stop':
    case 'pre-demote':
      return noQueries;
  }
}
