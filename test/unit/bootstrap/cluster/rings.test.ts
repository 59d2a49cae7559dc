import { describe, expect, it } from '@jest/globals';
import { buildQuorumDevicePresentGoals } from '../../../../bootstrap/cluster/corosync/quorum-device-goals.ts';
import { parseDeviceVote } from '../../../../bootstrap/cluster/facts.ts';
import { listOddNodesNotes } from '../../../../bootstrap/preflight/findings/cluster.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { listPortOpenings } from '../../../../bootstrap/network/port-openings.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { listRegionFindings } from '../../../../bootstrap/preflight/preflight.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { parseCorosyncConf } from '../../../../lib/pacemaker/corosync/conf.ts';
import { selectDialect } from '../../../../lib/pacemaker/dialect.ts';
import { endsTheSame } from '../killed-anywhere.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

const nodes = aFile.nodes.map((node, i) => ({ ...node, second_address: `10.88.0.1${String(i + 1)}` }));
const replication = { ...aFile.postgres.replication, vip: { address: '10.88.0.100', prefix: 24 } };
const vip = { ...aFile.vip, more: [{ address: '10.99.0.100', prefix: 24 }] };
const everything = {
  nodes,
  vip,
  postgres: { ...aFile.postgres, replication },
  quorum: { host: 'arbiter', address: '10.77.0.3', password: { file: 'quorum.password' } },
};
const timers = { knet_ping_interval: '200', knet_ping_timeout: '1500', knet_pong_count: '1' };
const spec = aSpec(everything);
const context = aContext(spec);
const run = (hosts: PretendHosts, of = context) => reachGoals(listGoals(of), hosts.facts, hosts);
const story = (hosts: PretendHosts) => hosts.story.join('\n');

describe('a region with two rings, several addresses and a quorum device', () => {
  it('is made, killed anywhere, to the same end; a second run executes nothing', async () => {
    const whole = new PretendHosts(context);
    expect(await run(whole)).toMatchObject({ ended: 'done' });
    expect(whole.facts.hosts['db1']?.corosync).toEqual({
      name: 'dc1',
      nodes: nodes.map(({ name, address, second_address: second }) => ({ name, address, second })),
      twoNode: false,
      waitForAll: false,
      consensus: 1200,
      links: { 0: timers, 1: timers },
      device: { host: 'arbiter', algorithm: 'ffsplit' },
      deviceTimeouts: { timeout: '5000' },
      heuristics: { mode: 'sync', exec_cfha_primary: '/bin/sh -c "ip -o address show to 10.77.0.100 | grep -q ."' },
    });
    expect(await run(whole)).toMatchObject({ ended: 'done', executed: 0 });
    await endsTheSame(whole, () => new PretendHosts(context), run);
  });

  it('gets what it was made without while it runs', async () => {
    const hosts = new PretendHosts(aContext(aSpec({ ...everything, nodes: aFile.nodes, quorum: undefined })));
    await run(hosts, aContext(aSpec({ ...everything, nodes: aFile.nodes, quorum: undefined })));
    hosts.story.length = 0;
    expect(await run(hosts)).toMatchObject({ ended: 'done' });
    const added = hosts.story.filter((line) => !/pg_hba|reload|CIB|private file/.test(line));
    const names = ['db1', 'db2'].map((name) => `${name}: add arbiter to /etc/hosts`);
    expect(added).toEqual([
      ...names,
      'db1: add the second ring',
      'db1: set the timers of Corosync’s links',
      'db2: set the timers of Corosync’s links',
      'db1: authenticate arbiter',
      'db1: add the quorum device',
      'db1: set the quorum device’s heuristic',
      'db1: change the copy: property set priority-fencing-delay=0s',
      'db1: change the copy: property set dc-deadtime=',
      'db1: push the changes to the cluster',
    ]);
  });

  it.each<[string, object, string]>([
    ['decides', {}, '0s'],
    ['is not added yet', { device: undefined }, '5s'],
    ['leaves a lost node its vote', { device: { host: 'arbiter', algorithm: 'lms' }, waitForAll: true }, '5s'],
  ])('has the right fencing delay if the device %s', (_, differences, delay) => {
    const device = { host: 'arbiter', algorithm: 'ffsplit' };
    const present = { name: 'dc1', nodes: [], twoNode: false, waitForAll: false, device, ...differences };
    expect(buildDesiredConfiguration(spec, context.layout, present).properties['priority-fencing-delay']).toBe(delay);
  });

  it('keeps an administrator’s heuristics', async () => {
    const hosts = new PretendHosts(context);
    await run(hosts);
    for (const host of Object.values(hosts.hosts))
      host.corosync &&= { ...host.corosync, heuristics: { mode: 'on', exec_ping: '/bin/ping -c 1 gateway' } };
    expect(await run(hosts)).toMatchObject({ ended: 'done', executed: 0 });
  });

  it('resolves the quorum device’s host to an address of the family that the region file has', () => {
    const six = aContext(aSpec({ ...everything, quorum: { ...everything.quorum, address: 'fd00:77::3' } }));
    const hosts = new PretendHosts(six);
    const goal = listGoals(six).find(({ id }) => id === 'nodes/names');
    for (const name of ['db1', 'db2'])
      hosts.host(name).names = { db1: ['10.77.0.11'], db2: ['10.77.0.12'], arbiter: ['10.77.0.3'] };
    const input = JSON.stringify({ request: { address: 'fd00:77::3', name: 'arbiter' } });
    expect(goal?.commands(hosts.facts)).toMatchObject([
      { on: 'db1', input },
      { on: 'db2', input },
    ]);
    hosts.host('db1').names = { ...hosts.host('db1').names, arbiter: ['10.77.0.3', 'fd00:77::3'] };
    hosts.host('db2').names = { ...hosts.host('db2').names, arbiter: ['fd00:77::4'] };
    expect(goal?.lacks(hosts.facts)).toEqual([]);
    const found = listRegionFindings(six, { facts: hosts.facts, probes: {}, ports: {} }).filter(
      ({ code }) => code === 'NAME_ELSEWHERE',
    );
    expect(found).toEqual([
      { code: 'NAME_ELSEWHERE', host: 'db2', name: 'arbiter', found: 'fd00:77::4', expected: 'fd00:77::3' },
    ]);
  });

  it('gets another algorithm, and starts a stopped daemon', async () => {
    const hosts = new PretendHosts(context);
    await run(hosts);
    hosts.story.length = 0;
    hosts.host('db2').units = {
      ...hosts.host('db2').units,
      'corosync-qdevice.service': { active: false, enabled: true },
    };
    await run(hosts);
    const lms = aContext(aSpec({ ...everything, quorum: { ...everything.quorum, algorithm: 'lms' } }));
    await run(hosts, lms);
    expect(story(hosts)).toBe(
      'db2: authenticate arbiter\ndb2: get a certificate from arbiter\ndb2: restart corosync-qdevice.service\ndb1: change the quorum device',
    );
  });

  const renewal = [
    'db2: authenticate arbiter',
    'db2: get a certificate from arbiter',
    'db2: restart corosync-qdevice.service',
  ];
  const addedAgain = [
    'db1: authenticate arbiter',
    'db1: remove the quorum device',
    'db1: add the quorum device',
    'db1: restore the quorum device’s heuristics',
  ];

  it.each([
    ['0.11.5', 'arbiter:5403\nState:\t\t\tConnected', 'A,V,NMW', []],
    ['0.11.5', 'arbiter:5403\nState:\t\t\tConnected', 'A,NV,NMW', renewal],
    ['0.11.5', 'arbiter:5403\nState:\t\t\tConnect failed', 'A,V,NMW', renewal],
    ['0.11.5', 'former:5403\nState:\t\t\tConnected', 'A,V,NMW', renewal],
    ['0.10.8', 'arbiter:5403\nState:\t\t\tConnecting', 'A,NV,NMW', addedAgain],
  ])('with pcs %s, judges and repairs a daemon that reports %j and %s', async (pcs, state, flags, repair) => {
    const hosts = new PretendHosts(context);
    await run(hosts);
    const text = `QNetd host:\t\t${state}\n  1  1  A,V,NMW 10.77.0.11\n  2  1  ${flags} 10.77.0.12 (local)\n`;
    hosts.host('db2').deviceVote = parseDeviceVote(text);
    const [, goal] = buildQuorumDevicePresentGoals({ ...context, dialect: selectDialect({ pcs }) });
    expect(goal?.lacks(hosts.facts)).toHaveLength(Math.sign(repair.length));
    expect(goal?.commands(hosts.facts).map(({ on, summary }) => `${on}: ${summary}`)).toEqual(repair);
  });

  it('warns of a third node with ffsplit', () => {
    const third = { name: 'db3', address: '10.77.0.13', second_address: '10.88.0.13' };
    const three = { ...context, spec: aSpec({ ...everything, nodes: [...nodes, third] }) };
    expect([context, three].map(listOddNodesNotes)).toEqual([[], [{ code: 'QUORUM_ODD_NODES', count: 3 }]]);
  });

  it('has a resource for each address, all with the primary, and standbys that use theirs', () => {
    const { resources, constraints } = buildDesiredConfiguration(spec, context.layout);
    expect(resources.flatMap(({ id, attributes }) => (id.startsWith('pgvip') ? [[id, attributes['ip']]] : []))).toEqual(
      [
        ['pgvip', '10.77.0.100'],
        ['pgvip-replication', '10.88.0.100'],
        ['pgvip-2', '10.99.0.100'],
      ],
    );
    expect(constraints.filter(({ rsc }) => rsc === 'pgvip-2' || rsc === 'pgvip-replication')).toHaveLength(2);
    expect(constraints).toHaveLength(9);
    expect(resources.find(({ id }) => id === 'postgresql')?.attributes).toMatchObject({ master_ip: '10.88.0.100' });
  });

  it('lets replication in from both rings', () => {
    expect(formatNewAccessFile(spec).match(/replicator \S+/g)).toEqual(
      ['10.77.0.11', '10.88.0.11', '10.77.0.12', '10.88.0.12', '10.77.0.100', '10.88.0.100', '10.99.0.100'].map(
        (address) => `replicator ${address}/32`,
      ),
    );
    expect(listPortOpenings(spec).find(({ protocol }) => protocol === 'udp')?.from).toContain('10.88.0.12');
  });

  it('of other addresses in the second ring is refused', async () => {
    const hosts = new PretendHosts(context);
    await run(hosts);
    const moved = nodes.map((node) => ({ ...node, second_address: node.second_address.replace('88', '89') }));
    const other = aContext(aSpec({ ...everything, nodes: moved, vip: aFile.vip, postgres: aFile.postgres }));
    const found = listRegionFindings(other, { facts: hosts.facts, probes: {}, ports: {} }).map(({ code }) => code);
    expect(found.filter((code) => code !== 'ADDRESS_ELSEWHERE')).toEqual(['RING_DIFFERS', 'RING_DIFFERS']);
  });
});

describe('the votes of two nodes', () => {
  const found = async (votes: { twoNode: boolean; waitForAll: boolean }, of = aContext()) => {
    const hosts = new PretendHosts(of);
    await run(hosts, of);
    for (const host of of.spec.nodes.map(({ name }) => hosts.host(name)))
      host.corosync = { name: '', nodes: [], ...host.corosync, ...votes };
    const reports = listRegionFindings(of, { facts: hosts.facts, probes: {}, ports: {} });
    return reports.flatMap((one) => (one.code === 'QUORUM_UNSAFE' ? [`${one.host} ${one.found}`] : []));
  };

  it('are as pcs sets them up, or a running region is refused', async () => {
    expect(await found({ twoNode: true, waitForAll: true })).toEqual([]);
    const without = await found({ twoNode: true, waitForAll: false });
    expect(without.map((one) => one.split(':')[0])).toEqual(['db1 wait_for_all is off', 'db2 wait_for_all is off']);
    const off = await found({ twoNode: false, waitForAll: false });
    expect(off.map((one) => one.split(':')[0])).toEqual(['db1 two_node is off', 'db2 two_node is off']);
  });

  it('are a quorum device’s affair where there is one', async () => {
    expect(await found({ twoNode: false, waitForAll: false }, context)).toEqual([]);
  });
});

describe('addresses in the file', () => {
  const [db1, db2] = nodes;
  it.each<[string, object, string[]]>([
    ['of all kinds', everything, []],
    ['in the second ring of one node only', { nodes: [db1, aFile.nodes[1]] }, ['nodes[1].second_address']],
    [
      'in the second ring that are there twice',
      { nodes: [db1, { ...db2, second_address: '10.88.0.11' }] },
      ['nodes[0].second_address', 'nodes[1].second_address'],
    ],
    [
      'for standbys in neither ring',
      { postgres: { ...aFile.postgres, replication: { ...replication, vip: { address: '10.9.0.1', prefix: 24 } } } },
      ['postgres.replication.vip.address'],
    ],
    ['that are the same', { vip: { ...aFile.vip, more: [aFile.vip] } }, ['vip.more[0].address']],
    [
      'that are a node’s second',
      { nodes, vip: { ...aFile.vip, more: [{ address: '10.88.0.11', prefix: 24 }] } },
      ['vip.more[0].address'],
    ],
  ])('%s are checked', (_, file, expected) => {
    expect(findConsistencyProblems({ ...aFile, ...file }).map(({ path }) => path)).toEqual(expected);
  });
});

it('corosync.conf is read with two rings and a quorum device, as pcs 0.11 writes it', () => {
  const text = `totem {
    version: 2
    cluster_name: dc1
    transport: knet
}

nodelist {
    node {
        ring0_addr: 10.77.0.11
        ring1_addr: 10.88.0.11
        name: db1
        nodeid: 1
    }
}

quorum {
    provider: corosync_votequorum

    device {
        model: net
        votes: 1

        net {
            algorithm: ffsplit
            host: arbiter
        }
    }
}
`;
  expect(parseCorosyncConf(text)).toEqual({
    name: 'dc1',
    nodes: [{ name: 'db1', address: '10.77.0.11', second: '10.88.0.11' }],
    twoNode: false,
    waitForAll: false,
    device: { host: 'arbiter', algorithm: 'ffsplit' },
  });
});
