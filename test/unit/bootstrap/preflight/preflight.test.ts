import { describe, expect, it } from '@jest/globals';
import { calculateClockOffset } from '../../../../bootstrap/hosts/clocks.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../../../bootstrap/look/facts.ts';
import { checkNewMachines } from '../../../../bootstrap/nodes/feature-set.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import {
  listNodeDifferenceFindings,
  listClockFindings,
  buildNoPostgresFinding,
} from '../../../../bootstrap/preflight/findings/node-differences.ts';
import { listHostFindings } from '../../../../bootstrap/preflight/findings/hosts.ts';
import { listNewVirtualIps } from '../../../../bootstrap/preflight/findings/network.ts';
import { listRegionFindings, type PreflightInput } from '../../../../bootstrap/preflight/preflight.ts';
import type { HostProbe } from '../../../../bootstrap/preflight/measure/probe.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { alwaysRequiredPrograms } from '../../../../bootstrap/hosts/survey.ts';
import { aContext, alone, aSpec, aSurvey, PretendHosts } from '../pretend-hosts.ts';

const context = aContext();
const spec = aSpec();
const complete = { ...aSurvey, programs: [...alwaysRequiredPrograms, 'fence_vmware_soap'] };
const room = { free: 2 ** 40, kind: 'ext4', readOnly: false, at: '/var/lib/postgresql' };
const free: HostProbe = {
  vipsUsed: [],
  vipsOnLink: ['10.77.0.100'],
  quorumClosed: [],
  starters: [],
  portUsed: false,
  space: room,
  source: undefined,
  fencing: [],
};

const codes = (host: string, survey: Parameters<typeof listHostFindings>[1]) =>
  listHostFindings(host, survey, { spec, arch: 'x64' }).map((report) => report.code);

describe('a host', () => {
  it.each<[string, Partial<typeof complete>, string[]]>([
    ['complete', {}, []],
    ['with its full name', { name: 'db1.example.com' }, []],
    ['not as root', { root: false }, ['NOT_ROOT']],
    ['with its name in another case', { name: 'DB1' }, []],
    ['with the name of the other node', { name: 'db2.example.com' }, ['WRONG_NAME']],
    ['with a name of its own', { name: 'db9' }, ['NAME_DIFFERS']],
    ['of another kind', { machine: 'aarch64' }, ['MACHINE_DIFFERS']],
    ['with cfha 1.2.0', { tooOldCfha: '1.2.0 (commit 0a1b)' }, ['CFHA_TOO_OLD']],
    ['without programs', { programs: ['pcs'] }, ['SOFTWARE_MISSING']],
    ['of another family', { family: 'other', system: 'arch ' }, ['SYSTEM_UNKNOWN']],
    ['with a pcs of EL 7', { versions: { ...aSurvey.versions, pcs: '0.9.169' } }, ['SYSTEM_TOO_OLD']],
    ['with a pcs of EL 8.3', { versions: { ...aSurvey.versions, pcs: '0.10.6' } }, ['SYSTEM_TOO_OLD']],
    ['with Pacemaker 2.0.3', { versions: { ...aSurvey.versions, pacemaker: '2.0.3' } }, ['SYSTEM_TOO_OLD']],
    ['with Corosync 3.0', { versions: { ...aSurvey.versions, corosync: '3.0.4' } }, ['SYSTEM_TOO_OLD']],
    ['with the programs of EL 8.4', { versions: { pcs: '0.10.8', pacemaker: '2.0.5', corosync: '3.1.0' } }, []],
    ['with a masked unit', { masked: ['corosync.service'] }, ['UNIT_MASKED']],
    ['whose clock is not synchronised', { clockSynchronised: false }, ['CLOCK_NOT_KEPT']],
    ['that cannot tell whether its clock is kept', { clockSynchronised: undefined }, []],
    ['without a watchdog', { watchdog: false }, ['WATCHDOG_NONE']],
    ['without the locale', { locales: ['C', 'de_DE.utf8'] }, ['SOFTWARE_MISSING']],
    ['without its server’s user', { postgresIds: undefined }, ['NO_SUCH_USER']],
    ['without server and user', { postgresIds: undefined, servers: {} }, []],
    ['with AppArmor', { apparmor: ['/usr/lib/postgresql/15/bin/postgres (enforce)'] }, ['APPARMOR_ENFORCES']],
    ['in FIPS mode', { fips: true }, ['FIPS_MODE']],
    ['whose fapolicyd denies cfha', { fapolicydDenies: true }, ['FAPOLICYD_DENIES']],
    ['with SELinux', { selinux: 'enforcing' }, ['SELINUX_ENFORCES']],
    ['with SELinux that only warns', { selinux: 'permissive' }, []],
    [
      'wrong in every way',
      { root: false, name: 'x', machine: 'ppc', programs: [] },
      ['NOT_ROOT', 'NAME_DIFFERS', 'MACHINE_DIFFERS', 'SOFTWARE_MISSING'],
    ],
  ])('%s', (_, changes, expected) => {
    expect(codes('db1', { ...complete, ...changes })).toEqual(expected);
  });

  it('that ssh does not reach', () => {
    expect(codes('db1', { unreachable: 'Connection refused' })).toEqual(['UNREACHABLE']);
  });

  it('whose server versions do not fit is reported with its versions', () => {
    const hosts = [
      { ...complete, host: 'db1' },
      { ...complete, host: 'db2', servers: {} },
    ];
    expect(buildNoPostgresFinding(spec, hosts)).toMatchObject({ code: 'NO_SERVER', found: 'db1 has 15; db2 has none' });
  });
});

describe('two hosts', () => {
  const alike = (changes: Partial<typeof complete>, wanted = spec) => {
    const surveys = [
      { ...complete, host: 'db1' },
      { ...complete, machineId: 'a2', host: 'db2', ...changes },
    ];
    // The notes about VMware do not depend on the hosts.
    const codes = listNodeDifferenceFindings(wanted, surveys, 15).map(({ code }) => code);
    return codes.filter((code) => code !== 'SUPPORT_MIGRATION' && code !== 'FENCING_UNCHECKED_TLS');
  };
  it.each<[string, Partial<typeof complete>, string[]]>([
    ['that are alike', {}, []],
    ['of two releases', { system: 'debian 13' }, ['SYSTEMS_DIFFER']],
    ['with two Pacemakers', { versions: { ...aSurvey.versions, pacemaker: '2.1.6' } }, ['VERSIONS_DIFFER']],
    ['of which one lacks a program', { versions: {} }, []],
    ['with two minor versions', { serverVersions: { 15: '15.3' } }, ['SERVERS_DIFFER']],
    ['with two versions of glibc', { glibc: '2.28' }, ['COLLATIONS_DIFFER']],
    ['of which one has SELinux', { selinux: 'permissive' }, ['SELINUX_DIFFERS']],
    ['with two ids of postgres', { postgresIds: '105:111' }, ['IDS_DIFFER']],
    ['that are copies of one machine', { machineId: 'a1' }, ['MACHINE_ID_SHARED']],
  ])('%s', (_, changes, expected) => {
    expect(alike(changes)).toEqual(expected);
  });

  it('with an unknown option of the fence agent are reported with the nearest option', () => {
    const wanted = aSpec({
      fencing: { ...spec.fencing, options: { ip: '10.77.0.1', username: 'x', usrename: 'x', pcmk_delay_max: '5s' } },
    });
    expect(alike({}, wanted)).toEqual(['FENCING_OPTION_WRONG']);
    expect(listNodeDifferenceFindings(wanted, [{ ...complete, host: 'db1' }], 15)).toContainEqual(
      expect.objectContaining({ option: 'usrename', problem: expect.stringContaining('did you mean username?') }),
    );
  });

  it('without a delay fence each other', () => {
    expect(alike({}, aSpec({ fencing: { ...spec.fencing, delay: 0 } }))).toEqual(['FENCE_RACE']);
  });

  it('have clocks apart only if no time under way explains it', () => {
    const db1 = calculateClockOffset(100, 100, 100.1);
    expect(listClockFindings({ db1, db2: calculateClockOffset(101.05, 100, 101.5) })).toEqual([]);
    expect(listClockFindings({ db1, db2: calculateClockOffset(90, 100, 100.1) })).toMatchObject([
      { code: 'CLOCKS_APART', seconds: '9.9' },
    ]);
  });
});

/** Findings on bare hosts, db2 changed. */
function findings(
  changes: Partial<HostFacts>,
  probe: Partial<HostProbe> = {},
  { begin = new PretendHosts(context).facts, ports = {} }: { begin?: Facts; ports?: PreflightInput['ports'] } = {},
) {
  const hosts = { ...begin.hosts, db2: { ...getHostFacts(begin, 'db2'), ...changes } };
  const probes = { db1: free, db2: { ...free, ...probe } };
  return listRegionFindings(context, { facts: { hosts }, probes, ports }).map((report) =>
    'host' in report ? `${report.host} ${report.code}` : report.code,
  );
}

const ours = { state: 'ours', region: 'dc1', version: 15, systemId: '7001' } as const;

describe('bare hosts', () => {
  it('may become a region', () => {
    expect(findings({})).toEqual([]);
  });

  it.each<[string, Partial<HostFacts>, string[]]>([
    ['a cluster of another name', { corosync: { name: 'other', nodes: [], ...alone } }, ['db2 FOREIGN_CLUSTER']],
    [
      'another cluster with the name debian',
      { corosync: { name: 'debian', nodes: [{ name: 'a', address: '10.0.0.1' }], ...alone } },
      ['db2 FOREIGN_CLUSTER'],
    ],
    [
      'our cluster with other nodes',
      { corosync: { name: 'dc1', nodes: [{ name: 'db1', address: '10.77.0.11' }], ...alone } },
      ['db2 FOREIGN_CLUSTER'],
    ],
    [
      'our cluster, before a node was added to the file',
      { corosync: { name: 'dc1', nodes: [{ name: 'db2', address: '10.77.0.12' }], ...alone } },
      ['db2 NODES_DIFFER'],
    ],
    ['foreign data', { data: { state: 'foreign' } }, ['db2 HOST_FOREIGN_DATA']],
    [
      'foreign data on another node than the one whose data are taken over',
      { data: { state: 'foreign', version: 15, was: 'shut down' } },
      ['db2 HOST_FOREIGN_DATA'],
    ],
    ['a mount point', { data: { state: 'mount' } }, ['db2 DATA_IS_MOUNT']],
    ['data of another region', { data: { ...ours, region: 'dc2' } }, ['db1 DATA_MISSING', 'db2 DATA_OF_OTHER']],
    ['data that the first node has not', { data: ours }, ['db1 DATA_MISSING']],
    ['a name that means another host', { names: { db1: ['10.9.9.9'] } }, ['db2 NAME_ELSEWHERE']],
    ['its own name as 127.0.1.1', { names: { db2: ['127.0.1.1'] } }, ['db2 NAME_IS_LOOPBACK']],
    ['another address than the file says', { addresses: ['127.0.0.1', '10.9.9.9'] }, ['db2 ADDRESS_ELSEWHERE']],
  ])('with %s', (_, changes, expected) => {
    expect(findings(changes)).toEqual(expected);
  });

  it.each<[string, Partial<HostProbe>, string[]]>([
    ['a virtual IP that answers', { vipsUsed: ['10.77.0.100'] }, ['db2 VIP_USED']],
    ['a virtual IP in no network of its own', { vipsOnLink: [] }, ['db2 VIP_OFF_LINK']],
    [
      'a unit that starts PostgreSQL on the data',
      { starters: [{ what: 'pg-old.service', command: 'pg_ctl start', data: '/var/lib/postgresql/15/main/' }] },
      ['db2 STARTED_ELSEWHERE'],
    ],
    [
      'a unit that starts PostgreSQL on other data',
      { starters: [{ what: 'pg-old.service', command: 'pg_ctl start', data: '/srv/other' }] },
      [],
    ],
    ['a full disk', { space: { ...room, free: 2 ** 20 } }, ['db2 SPACE_SHORT']],
    ['a read-only disk', { space: { ...room, readOnly: true } }, ['db2 DISK_READ_ONLY']],
    ['data in memory', { space: { ...room, kind: 'tmpfs' } }, ['db2 DATA_IN_MEMORY']],
    ['data in the network', { space: { ...room, kind: 'nfs4' } }, ['db2 DATA_ON_NETWORK']],
    ['a port that is taken', { portUsed: true }, ['db2 PORT_USED']],
    [
      'a fence device that does not answer',
      { fencing: [{ device: 'fencing', node: 'db1', plug: 'vm', code: 1, output: 'login', listed: [], seconds: 0 }] },
      ['db2 FENCE_DEVICE_FAILED'],
    ],
  ])('with %s', (_, probe, expected) => {
    expect(findings({}, probe)).toEqual(expected);
  });

  it.each([
    ['whose resource has our name', 'postgresql', 'ocf:heartbeat:pgsql'],
    ['whose resource has a name of its own', 'pgsql-ha', 'ocf:heartbeat:pgsql'],
    ['with our agent', 'pg', 'ocf:custom:cfpgsql'],
  ])('of a cluster built by hand, %s, are reported as that, and nothing else of it', (_, resource, agent) => {
    const begin = new PretendHosts(context).facts;
    const corosync = {
      name: 'dc1',
      nodes: spec.nodes.map(({ name, address }) => ({ name, address })),
      ...alone,
      twoNode: true,
    };
    const resources = { [resource]: { agent, attributes: {}, meta: {}, operations: [] } };
    const cluster = { configuration: { resources, constraints: [] } } as unknown as HostFacts['cluster'];
    const hosts = Object.fromEntries(
      Object.entries(begin.hosts).map(([name, host]) => [
        name,
        { ...host, corosync, cluster, data: { state: 'foreign' as const } },
      ]),
    );
    const probes = { db1: { ...free, vipsUsed: ['10.77.0.100'] }, db2: free };
    expect(listRegionFindings(context, { facts: { hosts }, probes, ports: {} })).toEqual([
      { code: 'BUILT_BY_HAND', region: 'dc1', resource, agent, data: '/var/lib/postgresql/15/main' },
    ]);
  });

  it('of a region whose PostgreSQL has another id than in the region file are reported as that', () => {
    const begin = new PretendHosts(context).facts;
    const resources = {
      pg: { agent: 'ocf:custom:cfpgsql', attributes: { pgdata: context.layout.data }, meta: {}, operations: [] },
    };
    const cluster = { configuration: { resources, constraints: [] } } as unknown as HostFacts['cluster'];
    const hosts = Object.fromEntries(
      Object.entries(begin.hosts).map(([name, host]) => [name, { ...host, corosync: undefined, cluster }]),
    );
    expect(listRegionFindings(context, { facts: { hosts }, probes: {}, ports: {} })).toEqual([
      { code: 'RESOURCE_ELSEWHERE', found: 'pg', wanted: 'postgresql' },
    ]);
  });

  it('with closed ports have each of them told with who was asked', () => {
    const port = { kind: 'udp', port: 5405, of: 'Corosync' } as const;
    const db2 = (['open', 'refused', 'silent', 'taken'] as const).map((state) => ({ to: 'db1', port, state }));
    expect(findings({}, {}, { ports: { db2 } })).toEqual(['db2 PORT_CLOSED', 'db2 PORT_CLOSED']);
    expect(findings({}, {}, { ports: { db2: { untried: 'no Python' } } })).toEqual(['db2 PORTS_UNTRIED']);
  });

  it.each<[string, Partial<Extract<HostFacts['data'], { state: 'foreign' }>>, string[]]>([
    ['as they should be', { version: 15, was: 'shut down' }, []],
    ['of another version', { version: 14, was: 'shut down' }, ['SOURCE_UNUSABLE']],
    ['of a server that runs', { version: 15, was: 'running' }, ['SOURCE_UNUSABLE']],
    ['of a server that crashed', { version: 15, was: 'in production' }, ['SOURCE_UNUSABLE']],
    ['that are no data directory', { version: 0, was: '' }, ['SOURCE_UNUSABLE']],
  ])('may bring data along in place that are %s', (_, data, expected) => {
    const bring = aContext(aSpec({ postgres: { ...spec.postgres, source: { in_place: true } } }));
    const { hosts } = new PretendHosts(bring).facts;
    const facts = {
      hosts: { ...hosts, db1: { ...getHostFacts({ hosts }, 'db1'), data: { state: 'foreign' as const, ...data } } },
    };
    expect(listRegionFindings(bring, { facts, probes: {}, ports: {} }).map(({ code }) => code)).toEqual(expected);
  });

  it('report an unusable tar or server to clone, once', () => {
    const bring = aContext(aSpec({ postgres: { ...spec.postgres, source: { tar: '/root/pg.tar' } } }));
    const probe = { ...free, source: 'it is of PostgreSQL 9.2' };
    const evidence = { facts: new PretendHosts(bring).facts, probes: { db1: probe, db2: probe }, ports: {} };
    expect(listRegionFindings(bring, evidence)).toMatchObject([
      { code: 'SOURCE_UNUSABLE', host: 'db1', what: '/root/pg.tar' },
    ]);
  });

  it('must have the room that the file says', () => {
    const roomy = aContext(aSpec({ postgres: { ...spec.postgres, space: '2TB' } }));
    const evidence = { facts: new PretendHosts(context).facts, probes: { db1: free }, ports: {} };
    expect(listRegionFindings(roomy, evidence)).toMatchObject([{ code: 'SPACE_SHORT', free: '1 TB', wanted: '2 TB' }]);
  });

  it('have all findings told together', () => {
    expect(
      findings(
        { data: { state: 'foreign' }, corosync: { name: 'other', nodes: [], ...alone } },
        { vipsUsed: ['10.77.0.100'], portUsed: true },
      ),
    ).toEqual(['db2 FOREIGN_CLUSTER', 'db2 HOST_FOREIGN_DATA', 'db2 VIP_USED', 'db2 PORT_USED']);
  });
});

describe('a region', () => {
  async function made() {
    const hosts = new PretendHosts(context);
    await reachGoals(listGoals(context), hosts.facts, hosts);
    return hosts.facts;
  }

  it('may be looked after again', async () => {
    expect(findings({}, {}, { begin: await made() })).toEqual([]);
  });

  it('is not built again if a node has left it or lost its data', async () => {
    expect(findings({ corosync: undefined, data: { state: 'absent' } }, {}, { begin: await made() })).toEqual([
      'db2 CLUSTER_INCOMPLETE',
      'db2 DATA_MISSING',
    ]);
  });

  it.each<[string, string, Partial<HostFacts>, string[]]>([
    ['is lost', 'lost', { corosync: undefined, data: { state: 'absent' } }, []],
    ['has its data from an interrupted run', 'lost', { corosync: undefined }, []],
    ['is replaced already', 'member', {}, []],
    ['has foreign data', 'lost', { corosync: undefined, data: { state: 'foreign' } }, ['HOST_FOREIGN_DATA']],
    ['is a member', 'member', { data: { state: 'empty' } }, ['REPLACED_IS_MEMBER']],
    ['is beside a stopped cluster', 'stopped', { data: { state: 'absent' } }, ['REPLACED_WITHOUT_PRIMARY']],
  ])('takes a replacement for a node that %s', async (_, state, changes, expected) => {
    const built = await made();
    const [first, second] = [getHostFacts(built, 'db1'), getHostFacts(built, 'db2')];
    const { db2: _lost, ...nodes } = first.cluster?.status.nodes ?? {};
    const without = first.cluster && { ...first.cluster, status: { ...first.cluster.status, nodes } };
    const cluster = { member: first.cluster, lost: without }[state];
    const facts = { hosts: { db1: { ...first, cluster }, db2: { ...second, cluster: undefined, ...changes } } };
    const reports = listRegionFindings({ ...context, replaced: 'db2' }, { facts, probes: {}, ports: {} });
    expect(reports.map(({ code }) => code)).toEqual(expected);
  });

  it.each([
    [{ stdout: ' Supporting v3.20.0: agent-manpages' }, []],
    [
      { stdout: ' Supporting v3.16.2: agent-manpages' },
      ['db2 has the feature set 3.16.2, and the cluster needs 3.20.0'],
    ],
    [{ code: undefined, failure: 'timed out' as const }, ['db2 names no feature set (timed out)']],
    [{ code: 127, stderr: 'libqb.so.100 is missing\n' }, ['(libqb.so.100 is missing)']],
  ])('judges a joining machine and a replacement alike, if pacemakerd answers %j', async (answer, causes) => {
    const built = await made();
    const first = getHostFacts(built, 'db1');
    const cluster = first.cluster && { ...first.cluster, featureSet: '3.20.0' };
    const facts = { hosts: { ...built.hosts, db1: { ...first, cluster } } };
    const run = () => Promise.resolve({ code: 0, stdout: '', stderr: '', ...answer });
    for (const change of [{ joining: ['db2'] }, { replaced: 'db2' }])
      expect(await checkNewMachines({ ...context, ...change }, { run }, facts)).toMatchObject(
        causes.map((cause) => ({ because: expect.stringContaining(cause) })),
      );
  });

  it('has a new virtual IP tested, even if the fence device has that address', async () => {
    const address = spec.fencing.options['ip'] ?? '';
    expect(listNewVirtualIps(spec, await made())).toEqual([]);
    expect(listNewVirtualIps(aSpec({ vip: { address, prefix: 24 } }), await made())).toEqual([address]);
  });

  it('has no server stopped because its Pacemaker has not answered once', async () => {
    const hosts = Object.entries((await made()).hosts).map(
      ([name, host]) => [name, { ...host, cluster: undefined }] as const,
    );
    const goal = listGoals(context).find(({ id }) => id === 'postgres/handed-over');
    expect(goal?.commands({ hosts: Object.fromEntries(hosts) })).toEqual([]);
  });

  it('gets neither a new instance nor a new cluster in a replacement, and its fencing first', () => {
    const ids = listGoals({ ...context, replaced: 'db2' }).map(({ id }) => id);
    expect(ids.filter((id) => /initialised|cloned|handed|created|configured|joined/.test(id))).toEqual([
      'replacement/cloned',
      'cluster/configured',
      'replacement/joined',
    ]);
  });

  it('of another name is a foreign cluster, even if its resources are called like ours', async () => {
    const reports = listRegionFindings(aContext(aSpec({ region: 'dc9' })), {
      facts: await made(),
      probes: {},
      ports: {},
    });
    expect(reports.map((report) => report.code)).toEqual([
      'FOREIGN_CLUSTER',
      'DATA_OF_OTHER',
      'FOREIGN_CLUSTER',
      'DATA_OF_OTHER',
    ]);
  });

  it('of another database system on the second node is refused', async () => {
    expect(findings({ data: { ...ours, systemId: '7002' } }, {}, { begin: await made() })).toEqual([
      'db2 DATA_OF_OTHER',
    ]);
  });

  it('with another agent is not changed', async () => {
    const facts = structuredClone(await made()) as {
      hosts: Record<string, { cluster: { configuration: { resources: Record<string, { agent: string }> } } }>;
    };
    for (const { cluster } of Object.values(facts.hosts)) {
      const { postgresql } = cluster.configuration.resources;
      if (postgresql !== undefined) postgresql.agent = 'ocf:heartbeat:pgsql';
    }
    const reports = listRegionFindings(context, { facts: facts as unknown as Facts, probes: {}, ports: {} });
    expect(reports).toMatchObject([{ code: 'AGENT_DIFFERS', found: 'ocf:heartbeat:pgsql' }]);
  });
});
