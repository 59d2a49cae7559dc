// Declares the metrics about the conditions of health. Pure.
import { selectRegion } from '../../lib/pacemaker/status-record.ts';
import { selectSite } from '../../lib/pair/site-record.ts';
import { createServerReader, listSamples, type MetricDeclaration } from './samples.ts';

export const conditionMetrics = {
  cfha_condition: {
    type: 'gauge',
    help: '1 if this condition of cfha status holds, and 0 if it is broken; no series while that is unknown',
    label: 'condition',
    read: ({ record, siteRecord }) =>
      (selectRegion(record)?.conditions ?? selectSite(siteRecord)?.status?.conditions ?? [])
        .filter(({ state }) => state !== 'unknown')
        .map(({ name, state }) => ({ value: Number(state === 'holds'), labels: { condition: name } })),
  },
  cfha_node_problem: {
    type: 'gauge',
    help: 'Always 1, for each problem of cfha status that concerns one node; the labels are its code and that node',
    label: 'code',
    read: ({ record }) =>
      [...Map.groupBy(selectRegion(record)?.problems ?? [], ({ code, node }) => [code, node].join()).values()].flatMap(
        ([one]) => (one?.node == null ? [] : { value: 1, labels: { code: one.code, node: one.node } }),
      ),
  },
  cfha_node_info: {
    type: 'gauge',
    help: 'Always 1; the label is the name of this node in its region',
    label: 'node',
    read: ({ record }) => listSamples([selectRegion(record)], 'node', (region) => [region?.node ?? null, 1]),
  },
  cfha_transaction_id_age: {
    type: 'gauge',
    help: 'Age of the oldest transaction ID that is not frozen; all writes stop shortly before 2147483648',
    read: createServerReader(({ transactionAge }) => transactionAge),
  },
} as const satisfies Record<string, MetricDeclaration>;
