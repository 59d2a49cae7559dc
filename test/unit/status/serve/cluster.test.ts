// What check_patroni requests, and the fields that it reads: https://github.com/dalibo/check_patroni
import { describe, expect, it } from '@jest/globals';
import { buildHealthAnswer, type HealthCheckResult } from '../../../../status/serve/answer.ts';
import { parseHealthRequest } from '../../../../status/serve/paths.ts';
import type { RegionRecord } from '../../../../lib/pacemaker/status-record.ts';
import { findingWith, primaryState, regionRecord, standbyState } from './states.ts';

type Member = Readonly<{
  name: string;
  role: string;
  state: string;
  lag?: number | 'unknown';
  timeline: number | null;
}>;
type Body = Readonly<Record<string, unknown>> & { readonly members: readonly Member[] };

function ask(path: string, finding: HealthCheckResult): { readonly status: number; readonly body: Body } {
  const question = parseHealthRequest(path);
  return ('status' in question ? question : buildHealthAnswer(question, finding)) as { status: number; body: Body };
}

/**
 * The services of check_patroni: each returns whether it is OK. An HTTP status other than 200 is an error for the
 * plugin.
 */
const services = {
  cluster_has_leader: (of: HealthCheckResult) =>
    ask('/cluster', of).body.members.some(({ role, state }) => role === 'leader' && state === 'running'),
  cluster_has_replica: (of: HealthCheckResult) => {
    const { members } = ask('/cluster', of).body;
    const leader = members.find(({ role }) => role === 'leader');
    const standbys = members.filter(({ role }) => ['replica', 'sync_standby', 'quorum_standby'].includes(role));
    return standbys.some(
      ({ state, lag, timeline }) =>
        ['running', 'streaming'].includes(state) &&
        typeof lag === 'number' &&
        lag <= 1e6 &&
        timeline === leader?.timeline,
    );
  },
  cluster_node_count: (of: HealthCheckResult) =>
    ask('/cluster', of).body.members.filter(({ state }) => ['running', 'streaming'].includes(state)).length >= 2,
  cluster_is_in_maintenance: (of: HealthCheckResult) => ask('/cluster', of).body['pause'] !== true,
  node_is_primary: (of: HealthCheckResult) => ask('/primary', of).status === 200,
  node_is_leader: (of: HealthCheckResult) => ask('/leader', of).status === 200,
  node_is_replica: (of: HealthCheckResult) => ask('/replica?lag=1MB', of).status === 200,
  node_is_sync_replica: (of: HealthCheckResult) => {
    const { status, body } = ask('/replica', of);
    return status === 200 && 'sync_standby' in body;
  },
  node_is_alive: (of: HealthCheckResult) => ask('/liveness', of).status === 200,
  node_is_pending_restart: (of: HealthCheckResult) => ask('/patroni', of).body['pending_restart'] !== true,
  node_tl_has_changed: (of: HealthCheckResult) => ask('/patroni', of).body['timeline'] === 3,
};

const inRegion = (more: Partial<RegionRecord> = {}) => ({ record: { at: 0, region: { ...regionRecord, ...more } } });
const [db1, db2] = regionRecord.nodes;
if (db1 === undefined || db2 === undefined) throw new Error('the region has two nodes');
const absent = { state: undefined, failure: { code: 'NOT_RUNNING', says: 'no server answers' } } as const;

/** The services that are not OK in each state. */
const states: readonly (readonly [name: string, finding: HealthCheckResult, alarms: readonly string[]])[] = [
  ['a healthy primary', findingWith(primaryState, inRegion()), ['node_is_replica', 'node_is_sync_replica']],
  ['its standby', findingWith(standbyState, inRegion({ node: 'db2' })), ['node_is_primary', 'node_is_leader']],
  [
    'a primary whose standby is lost',
    findingWith(
      { ...primaryState, standbys: [] },
      inRegion({ nodes: [db1, { ...db2, online: false, role: null, sync: null }] }),
    ),
    ['cluster_has_replica', 'cluster_node_count', 'node_is_replica', 'node_is_sync_replica'],
  ],
  [
    'a standby without a primary',
    findingWith(
      { ...standbyState, lagBytes: undefined },
      inRegion({
        node: 'db2',
        nodes: [
          { ...db1, online: false, role: null },
          { ...db2, sync: null },
        ],
      }),
    ),
    [
      'cluster_has_leader',
      'cluster_has_replica',
      'cluster_node_count',
      'node_is_primary',
      'node_is_leader',
      'node_is_replica',
      'node_is_sync_replica',
    ],
  ],
  [
    'a stopped server in maintenance mode',
    findingWith(undefined, {
      ...absent,
      ...inRegion({
        maintenance: true,
        nodes: [
          { ...db1, role: null },
          { ...db2, sync: null },
        ],
      }),
    }),
    Object.keys(services).filter((name) => !['node_is_alive', 'node_is_pending_restart'].includes(name)),
  ],
  [
    'a node whose Pacemaker does not answer',
    findingWith(undefined, { ...absent, record: { at: 0, problem: 'the cluster does not answer' } }),
    Object.keys(services).filter((name) => !['cluster_is_in_maintenance', 'node_is_pending_restart'].includes(name)),
  ],
];

describe('check_patroni finds', () => {
  it.each(states)('%s', (_, finding, alarms) => {
    const found = Object.entries(services).flatMap(([name, isFine]) => (isFine(finding) ? [] : [name]));
    expect(found).toEqual(alarms);
  });
});

it.each([
  ['/sync', 200],
  ['/read-only-sync', 200],
  ['/async', 503],
  ['/quorum', 503],
])('%s of a synchronous standby is %i', (path, status) => {
  expect(ask(path, findingWith(standbyState, inRegion({ node: 'db2' }))).status).toBe(status);
});

it('without a record of the cluster, how commits wait for a standby is unknown', () => {
  expect(ask('/sync', findingWith(standbyState))).toMatchObject({ status: 503, body: { reason: 'CLUSTER_SILENT' } });
});

it('a standby that has reported no position has an unknown lag, not a lag of 0', () => {
  const standbys = primaryState.standbys.map((standby) => ({ ...standby, missingBytes: null, lagBytes: null }));
  const { members } = ask('/cluster', findingWith({ ...primaryState, standbys }, inRegion())).body;
  expect(members.find(({ name }) => name === 'db2')?.lag).toBe('unknown');
});
