// `cfha explain --facts`: prints the state of PostgreSQL and of the cluster from which the agent chooses its next
// action, as JSON without passwords. The tests in test/tools/stories feed such JSON to the agent's rules, to reproduce
// a decision.
import { getOwn } from '../../lib/own-property.ts';
import type { AgentCall } from '../../agent/invocation.ts';
import { classifyServer, type Snapshot } from '../../agent/snapshot.ts';
import type { ClusterNode } from '../../lib/pacemaker/cib/state.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { attributes } from '../../meta/attributes.ts';
import { parameters as declared, type ParameterName } from '../../meta/parameters.ts';

/**
 * The agent's parameters on which its decisions depend. The other parameters are omitted: they might contain a
 * password, or describe only this host.
 */
const decisionParameters: readonly ParameterName[] = [
  'rep_mode',
  'node_list',
  'check_wal_receiver',
  'restart_on_promote',
  'replication_slot_name',
  'xlog_check_count',
  'external_standby_node_list',
  'demote_to',
  'go_alone',
  'election',
  'rejoin',
  'maximum_lag_on_failover',
  'synchronous_standbys',
  'logical_slots',
];

/** Returns the facts as one line of JSON, with LSNs such as `0/3000060`. */
export function formatDecisionFacts(snapshot: Snapshot, call: AgentCall): string {
  // The output omits PostgreSQL's settings, which might contain a password, and the time limit of the action.
  const { session, cluster, configured: _settings, remainingMs: _deadline, ...finds } = snapshot;
  const given = decisionParameters.map((name) => [name, String(call.parameters[name])] as const);
  const facts = {
    actions: ['monitor'],
    node: call.node,
    parameters: Object.fromEntries(given.filter(([name, value]) => value !== declared[name].default)),
    server: classifyServer(snapshot),
    ...(session !== undefined && 'answer' in session ? { answer: session.answer } : {}),
    ...(cluster === undefined ? {} : listClusterFacts(cluster, call)),
    finds,
  };
  return JSON.stringify(facts, (_, value: unknown) => (typeof value === 'bigint' ? formatLsn(value) : value));
}

/** Returns the state of the cluster and of each node. Node attributes appear under their keys in meta/attributes.ts. */
function listClusterFacts({ nodes, ...cluster }: NonNullable<Snapshot['cluster']>, { resource }: AgentCall) {
  const of = ({ name: _, attributes: values, ...state }: ClusterNode) => {
    const known = Object.entries(attributes).map(([key, { name, lifetime }]) => [
      key,
      getOwn(values[lifetime], name(resource)),
    ]);
    return { ...(Object.fromEntries(known) as Readonly<Record<string, string | undefined>>), ...state };
  };
  return { nodes: Object.fromEntries(Object.entries(nodes).map(([name, node]) => [name, of(node)])), cluster };
}
