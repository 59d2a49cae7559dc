// The facts that bootstrap takes from the CIB.
import { parseCibConfiguration, type Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { children, type Element } from '../../../lib/pacemaker/cib/element.ts';
import {
  isMonitored,
  listOperations,
  findLeftFailure,
  findLastExitReason,
  findLastOperationTime,
  type OperationTime,
} from '../../../lib/pacemaker/cib/operations.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { parseCluster, type Cluster } from '../../../lib/pacemaker/cib/state.ts';

export type ClusterFacts = {
  readonly status: Cluster;
  readonly configuration: Configuration;
  /** The CIB's `crm_feature_set`. */
  readonly featureSet?: string | undefined;
  /** How long Pacemaker's last operation on PostgreSQL took, by node. */
  readonly times?: Readonly<Record<string, OperationTime>>;
  /** The nodes on which no recurring monitor of PostgreSQL runs. */
  readonly unmonitored?: readonly string[];
  /** The nodes that have the record of a failed start without a fail count. */
  readonly leftFailures?: readonly string[];
  /** The nodes on which Pacemaker has not started to probe PostgreSQL. */
  readonly unprobed?: readonly string[];
  /** The agent's reason for the last failed operation on each node that has one. */
  readonly exitReasons?: readonly { readonly node: string; readonly reason: string }[];
};

export function parseClusterFacts(xml: string, resource: string): ClusterFacts {
  const status = parseCluster({ code: 0, stdout: xml, stderr: '' }, resource);
  const cib = parseCib(xml);
  const states = children(cib.status, 'node_state');
  const listNodes = (test: (state: Element) => boolean): readonly string[] =>
    states.filter(test).map(({ attributes }) => attributes['uname'] ?? '');
  return {
    status,
    configuration: parseCibConfiguration(xml),
    featureSet: cib.attributes['crm_feature_set'],
    times: listOperationTimes(states, resource),
    unmonitored: listNodes((state) => !isMonitored(listOperations(state, resource))),
    leftFailures: listNodes((state) => findLeftFailure(state, resource) !== undefined),
    unprobed: listNodes((state) => listOperations(state, resource).length === 0),
    exitReasons: states.flatMap((state) => {
      const reason = findLastExitReason(state, resource);
      return reason === undefined ? [] : [{ node: state.attributes['uname'] ?? '', reason }];
    }),
  };
}

function listOperationTimes(states: readonly Element[], resource: string): Readonly<Record<string, OperationTime>> {
  return Object.fromEntries(
    states.flatMap((state) => {
      const time = findLastOperationTime(state, resource);
      return time === undefined ? [] : [[state.attributes['uname'] ?? '', time]];
    }),
  );
}
