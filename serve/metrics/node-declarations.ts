// Declares the metrics about each node's membership and failures. Pure.
import { createNodeReader, type MetricDeclaration } from './samples.ts';

export const nodeMetrics = {
  cfha_node_online: {
    type: 'gauge',
    help: '1 if the node is online in the cluster',
    label: 'node',
    read: createNodeReader(({ online }) => online),
  },
  cfha_node_failures: {
    type: 'gauge',
    help: 'Fail count of PostgreSQL on the node; at 1000000, Pacemaker does not start PostgreSQL there',
    label: 'node',
    read: createNodeReader(({ failures }) => failures),
  },
  cfha_node_last_failure_timestamp_seconds: {
    type: 'gauge',
    help: 'When PostgreSQL last failed on the node, as the watcher has recorded, in seconds since 1970; 0 after a day without a failure',
    label: 'node',
    read: createNodeReader(({ last_failure: last }) => (last == null ? 0 : Date.parse(last.at) / 1000)),
  },
} as const satisfies Record<string, MetricDeclaration>;
