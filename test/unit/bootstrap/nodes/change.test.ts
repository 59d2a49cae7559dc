import { describe, expect, it } from '@jest/globals';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { listPortOpenings } from '../../../../bootstrap/network/port-openings.ts';
import { listFenceDevices } from '../../../../region/inventory/fence-devices.ts';
import { getHostFacts } from '../../../../bootstrap/look/facts.ts';
import { formatMessage } from '../../../../region/messages.ts';
import {
  findRunningRegion,
  listNodeSteps,
  findRemovalProblems,
  type NodeChange,
} from '../../../../bootstrap/nodes/change.ts';
import { listFormerAddressFindings } from '../../../../bootstrap/nodes/former-address.ts';
import { listNodeChangeGoals } from '../../../../bootstrap/nodes/goals/plan.ts';
import { buildInterimContext } from '../../../../bootstrap/nodes/interim-region.ts';
import { listMissingConsents, listMixedChanges, listRegionObstacles } from '../../../../bootstrap/nodes/obstacles.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import type { RegionSpec } from '../../../../region/file/schema.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import { aContext, aSpec, PretendHosts } from '../pretend-hosts.ts';

/** `words`: the nodes. A node with a star has another address. */
function specOf(words: string): RegionSpec {
  const nodes = words.split(' ').map((word) => ({
    name: word.slice(0, 3),
    address: `10.77.0.${word.endsWith('*') ? 6 : 1}${word.charAt(2)}`,
    routes: [],
  }));
  const hosts = Object.fromEntries(nodes.map(({ name }) => [name, `vm-${name}`]));
  return { ...aSpec(), nodes, fencing: { ...aSpec().fencing, hosts } };
}

const pair = aContext(specOf('db1 db2'));
const built = new PretendHosts(pair);
await reachGoals(listGoals(pair), built.facts, built);

/** The state of db2, the standby. */
type Standby = Partial<ClusterNode> & { readonly isChanging?: true };
const fenced: Standby = { online: false, inMembership: false, expected: 'down', role: undefined };

function changeTo(words: string, standby: Standby = {}) {
  const wanted = specOf(words);
  const context = aContext(wanted);
  const facts = { hosts: { ...new PretendHosts(context).facts.hosts, ...built.facts.hosts } };
  const found = findRunningRegion(wanted, facts);
  if (found === undefined) throw new Error('no region');
  const nodes = Object.fromEntries(
    Object.entries(found.status.nodes).map(([name, node]) => [name, name === 'db2' ? { ...node, ...standby } : node]),
  );
  const configuration = { ...found.configuration, changingNodes: standby.isChanging ? ['db2'] : [] };
  const region = { ...found, configuration, status: { ...found.status, nodes } };
  const leavers = pair.spec.nodes.filter(
    ({ name }) => !words.includes(name) && (name === 'db1' || standby.online !== false),
  );
  const change: NodeChange = { wanted, region, steps: listNodeSteps(wanted, region), leavers };
  return { context, change, facts, interim: buildInterimContext(context, change) };
}

describe('the steps from db1 and db2', () => {
  it.each<[string, Standby, string]>([
    ['db2 db1', {}, ''],
    ['db1 db2', fenced, ''],
    ['db3 db1 db2', {}, 'join db3'],
    ['db3 db4', {}, 'join db3, join db4, leave db2, leave db1'],
    ['db1 db3', fenced, 'leave db2, join db3'],
    ['db1* db2*', {}, 'leave db2, join db2, leave db1, join db1'],
    ['db1* db3', {}, 'join db3, leave db2, leave db1, join db1'],
    ['db1 db2', { isChanging: true }, 'join db2'],
    ['db1 db2', { ...fenced, isChanging: true }, 'leave db2, join db2'],
  ])('to %s, with db2 %j: %s', (words, standby, expected) => {
    expect(
      changeTo(words, standby)
        .change.steps.map(({ does, node }) => `${does} ${node}`)
        .join(', '),
    ).toBe(expected);
  });
});

describe('a move to new nodes', () => {
  const { interim, change, facts } = changeTo('db3 db4');
  const commands = listNodeChangeGoals(interim, change).flatMap((goal) =>
    goal.lacks(facts).length > 0 ? goal.commands(facts) : [],
  );

  it('clones, never runs initdb, and switches over once', () => {
    const summaries = commands.map(({ summary }) => summary);
    expect(
      summaries.filter(
        (one) =>
          /initdb|take a base|switch over|(to|from|create) the cluster($|,)/.test(one) && !one.startsWith('push'),
      ),
    ).toEqual([
      'take a base backup with pg_basebackup, and verify it',
      'add db3 to the cluster, and start it',
      'take a base backup with pg_basebackup, and verify it',
      'add db4 to the cluster, and start it',
      'remove db2 from the cluster',
      'switch over to db3',
      'remove db1 from the cluster',
    ]);
  });

  it('keeps the former nodes fenceable', () => {
    expect(listFenceDevices(interim.spec)[0]?.machines).toEqual({
      db1: 'vm-db1',
      db2: 'vm-db2',
      db3: 'vm-db3',
      db4: 'vm-db4',
    });
  });

  it('needs consent for each node', () => {
    expect(listMissingConsents(change, ['DB1'])).toMatchObject([{ code: 'NODES_DIFFER', host: 'db2' }]);
  });

  it('cannot change the port too', () => {
    const spec = { ...interim.spec, postgres: { ...interim.spec.postgres, port: 5433 } };
    expect(listMixedChanges(interim, change, facts)).toEqual([]);
    expect(listMixedChanges({ ...interim, spec }, change, facts)).toMatchObject([
      { because: 'the region file also changes pgport' },
    ]);
  });
});

describe('another address', () => {
  const { interim, context } = changeTo('db1 db2*');

  it.each(['10.77.0.12', '10.77.0.62'])('leaves %s admitted during the change', (address) => {
    expect(interim.accessFile.content).toContain(`${address}/32`);
    for (const { from } of listPortOpenings(interim.spec)) expect(from).toContain(address);
  });

  it.each([
    [['10.77.0.12', '10.77.0.62'], 1],
    [['10.77.0.62', '10.77.0.12'], 0],
    [['10.77.0.99', '10.77.0.62'], 0],
  ])('with the addresses %j has %i findings', (addresses, count) => {
    const host = { ...getHostFacts(built.facts, 'db2'), addresses, access: interim.accessFile.content };
    expect(listFormerAddressFindings(context.spec, 'db2', host)).toHaveLength(count);
  });
});

describe('a change', () => {
  it.each<[string, Standby, RegExp]>([
    ['db1 db3', fenced, /^$/],
    ['db1 db3', { ...fenced, expected: 'member' }, /db2 is lost and not fenced/],
    ['db1 db3', { online: false }, /cannot log in/],
    ['db1 db2 db3', fenced, /db2 is offline/],
  ])('to %s, with db2 %j, has the obstacles %s', (words, standby, expected) => {
    const { context, change, facts } = changeTo(words, standby);
    expect(
      listRegionObstacles(context, change, facts)
        .map((one) => formatMessage(one).says)
        .join(),
    ).toMatch(expected);
  });

  it('is blocked by an sbd that is only enabled', () => {
    const { context, change, facts } = changeTo('db1 db3', fenced);
    const db1 = { ...getHostFacts(facts, 'db1'), units: { 'sbd.service': { active: false, enabled: true } } };
    const obstacles = listRegionObstacles(context, change, { ...facts, hosts: { ...facts.hosts, db1 } });
    expect(obstacles).toMatchObject([{ remedy: 'Run systemctl disable sbd there.' }]);
  });

  it('refuses a wrong --remove', () => {
    const wrong = ['', 'DB1', "a'b", 'db3=', 'db3=db4'];
    expect(findRemovalProblems([...wrong, 'db3', 'db3=fd00::3'], ['db1']).map(({ given }) => given)).toEqual(wrong);
  });
});

it('a joining node brings no virtual IP, which the certificates of the others would lack', () => {
  const { interim, change, facts } = changeTo('db1 db2 db3');
  const { vip } = aSpec({ vip: { address: '10.77.0.100', prefix: 24, readers: { address: '10.77.0.101' } } });
  const goals = listNodeChangeGoals({ ...interim, spec: { ...interim.spec, ...(vip && { vip }) } }, change);
  const commands = JSON.stringify(goals.find(({ id }) => id === 'join/db3/configured')?.commands(facts));
  expect(commands).toContain('vm-db3');
  expect(commands).not.toContain('10.77.0.101');
});
