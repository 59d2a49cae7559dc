import { describe, expect, it } from '@jest/globals';
import { findUnreachedGoals } from '../../../../bootstrap/engine/goal.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import type { RegionContext } from '../../../../bootstrap/context.ts';
import { findClusterFacts, type Facts } from '../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { listAdoptionFindings } from '../../../../bootstrap/preflight/findings/adoption.ts';
import { listRegionFindings } from '../../../../bootstrap/preflight/preflight.ts';
import { probeNewVirtualIps, probeChangedDevices } from '../../../../bootstrap/preflight/probes.ts';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { endsTheSame } from '../killed-anywhere.ts';
import { answerCall } from '../pretend-calls.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

const context = aContext();
const adopting: RegionContext = { ...context, adoption: 'adopt' };
const releasing: RegionContext = { ...context, adoption: 'release' };
const run = (hosts: PretendHosts, from = adopting) => reachGoals(listGoals(from), hosts.facts, hosts);

/** A running cluster with upstream's agent, whose data have no mark of a region. */
async function builtByHand(): Promise<PretendHosts> {
  const hosts = new PretendHosts(context);
  await run(hosts, context);
  hosts.forgetRegion();
  return hosts;
}

function setParameters(hosts: PretendHosts, more: Readonly<Record<string, string>>): void {
  const { resources } = findClusterFacts(hosts.facts)?.configuration ?? {};
  const postgresql = resources?.['postgresql'];
  if (postgresql === undefined) throw new Error('no resource');
  const attributes = { ...postgresql.attributes, ...more };
  hosts.configure({ resources: { ...resources, postgresql: { ...postgresql, attributes } } });
}

describe('a cluster that was built by hand', () => {
  it('keeps the directory of its agent, whose files postgresql.conf includes', async () => {
    const hosts = await builtByHand();
    setParameters(hosts, { tmpdir: '/srv/agent' });
    await run(hosts);
    expect(findClusterFacts(hosts.facts)?.configuration.resources['postgresql']?.attributes['tmpdir']).toBe(
      '/srv/agent',
    );
    expect(findUnreachedGoals(listGoals(context), hosts.facts)).toEqual([]);
  });

  it('fences after a failed stop, where it blocked', async () => {
    const hosts = await builtByHand();
    const { resources = {} } = findClusterFacts(hosts.facts)?.configuration ?? {};
    const postgresql = resources['postgresql'];
    if (postgresql === undefined) throw new Error('no resource');
    const operations = postgresql.operations.map((one) =>
      one.name === 'stop' ? { ...one, id: 'stop-0', 'on-fail': 'block' } : one,
    );
    hosts.configure({ resources: { ...resources, postgresql: { ...postgresql, operations } } });
    expect(await run(hosts)).toMatchObject({ ended: 'done', waiting: [] });
    const adopted = findClusterFacts(hosts.facts)?.configuration.resources['postgresql']?.operations;
    expect(adopted?.filter(({ name }) => name === 'stop')).toMatchObject([{ 'on-fail': 'fence' }]);
  });

  it('gets its roles from one goal while it is adopted, and from none while it is released', () => {
    const listRoleGoals = (from: RegionContext) =>
      listGoals(from).flatMap(({ id }) => (['database/present', 'adopt/roles'].includes(id) ? [id] : []));
    expect([context, adopting, releasing].map(listRoleGoals)).toEqual([['database/present'], ['adopt/roles'], []]);
  });

  it('becomes a region without a restart, and keeps the lines of its administrator', async () => {
    const hosts = await builtByHand();
    expect(findUnreachedGoals(listGoals(adopting), hosts.facts).flatMap(({ restarts }) => restarts)).toEqual([]);
    expect(await run(hosts)).toMatchObject({ ended: 'done', waiting: [] });
    expect(findUnreachedGoals(listGoals(context), hosts.facts)).toEqual([]);
    expect(hosts.host('db2').access).toContain('host reports reader 10.9.0.0/24 md5');
    expect(hosts.story.filter((line) => /initdb|base backup|stop PostgreSQL|restart/.test(line))).toEqual([]);
  });

  it('gets no further virtual IP without a test of that address', async () => {
    const { facts } = await builtByHand();
    const spec = aSpec({ ...aFile, vip: { ...aFile.vip, more: [{ address: '10.77.0.101', prefix: 24 }] } });
    const hosts = { run: () => Promise.resolve(answerCall({ vipsUsed: [], vipsOnLink: [] })) } as unknown as Hosts;
    expect(await probeNewVirtualIps({ ...adopting, spec }, hosts, facts)).toHaveLength(2);
    expect(await probeNewVirtualIps({ ...releasing, spec }, hosts, facts)).toEqual([]);
  });

  it.each([
    [{}, false],
    [{ pcmk_reboot_action: 'off' }, true],
    [{ plug: 'another machine' }, true],
  ])('has a fence device tested if it would lose an option: %j', async (more, isTested) => {
    const built = new PretendHosts(context);
    await run(built, context);
    const resources = Object.entries(findClusterFacts(built.facts)?.configuration.resources ?? {}).map(
      ([id, one]) => [id, one && { ...one, attributes: { ...one.attributes, ...more } }] as const,
    );
    built.configure({ resources: Object.fromEntries(resources) });
    const asked: string[] = [];
    const answer = (host: string) => {
      asked.push(host);
      return Promise.resolve(answerCall([]));
    };
    await probeChangedDevices(context, { run: answer } as unknown as Hosts, { facts: built.facts, probes: {} });
    expect([...new Set(asked)]).toEqual(isTested ? ['db1', 'db2'] : []);
  });

  it('gives its roles SCRAM verifiers before pg_hba.conf demands them', () => {
    const order = listGoals(adopting).map(({ id }) => id);
    expect(order.indexOf('adopt/roles')).toBeLessThan(order.indexOf('postgres/access'));
    expect(order.indexOf('adopt/data')).toBeLessThan(order.indexOf('adopt/agent'));
  });

  it('comes to the same end after a run that was killed before any command', async () => {
    const whole = await builtByHand();
    await run(whole);
    const copies = await Promise.all(whole.story.map(builtByHand));
    await endsTheSame(
      whole,
      () => copies.pop() ?? whole,
      (hosts) => run(hosts),
    );
  });

  it('gets its configuration back', async () => {
    const hosts = await builtByHand();
    const before = hosts.facts.hosts['db1']?.cluster?.configuration;
    await run(hosts);
    expect(hosts.facts.hosts['db1']?.cluster?.configuration).not.toEqual(before);
    expect(await run(hosts, releasing)).toMatchObject({ ended: 'done' });
    expect(hosts.facts.hosts['db1']?.cluster?.configuration).toEqual(before);
  });
});

describe('the preflight of cfha adopt', () => {
  const codes = (facts: Facts, from = adopting) =>
    listRegionFindings(from, { facts, probes: {}, ports: {} }).map(({ code }) => code);

  it('finds nothing in a healthy cluster but the lines of its administrator', async () => {
    expect(new Set(codes((await builtByHand()).facts))).toEqual(new Set(['ACCESS_FOREIGN']));
  });

  it('names a constraint that a move has left', async () => {
    const hosts = await builtByHand();
    hosts.configure({ constraintIds: ['order-1', 'cli-prefer-postgresql-clone'] });
    expect(listAdoptionFindings(adopting, hosts.facts, true)).toEqual([
      { code: 'CONSTRAINTS_LEFT', id: 'cli-prefer-postgresql-clone' },
    ]);
  });

  it.each([{ vip: 'other' }, { clone: 'other' }])(
    'refuses to create a resource a second time: %j',
    async (resources) => {
      const spec = aSpec({ cluster: { resources } });
      expect(codes((await builtByHand()).facts, { ...adopting, spec })).toContain('ADOPT_LAYOUT');
    },
  );

  it.each([{ pghost: 'localhost' }, { repuser: 'postgres' }])('refuses to take trust away from %j', async (more) => {
    const hosts = await builtByHand();
    setParameters(hosts, more);
    expect(codes(hosts.facts)).not.toContain('ADOPT_LAYOUT');
    hosts.addAccess('db2', 'host all,replication all 0.0.0.0/0 trust\n');
    expect(codes(hosts.facts)).toContain('ADOPT_LAYOUT');
  });

  it('accepts the replication role that it asks for, although trust goes', async () => {
    const hosts = await builtByHand();
    setParameters(hosts, { repuser: 'postgres' });
    hosts.addAccess('db2', 'host all,replication all 0.0.0.0/0 trust\n');
    const replication = { ...aFile.postgres.replication, user: 'postgres' };
    const spec = aSpec({ postgres: { ...aFile.postgres, replication } });
    expect(codes(hosts.facts, { ...adopting, spec })).not.toContain('ADOPT_LAYOUT');
  });

  it('says that postgres as the replication role is a superuser', async () => {
    const replication = { ...aFile.postgres.replication, user: 'postgres' };
    const spec = aSpec({ postgres: { ...aFile.postgres, replication } });
    expect(codes((await builtByHand()).facts, { ...adopting, spec })).toContain('REPLICATION_SUPERUSER');
  });

  it('refuses bare hosts, which cfha bootstrap would turn into a region', () => {
    expect(codes(new PretendHosts(context).facts)).toContain('ADOPT_NO_CLUSTER');
  });

  it('refuses a password that the clients do not use', async () => {
    const { facts } = await builtByHand();
    const passwords = { ...context.passwords, owner: 'another' };
    expect(listAdoptionFindings({ ...adopting, passwords }, facts, true)).toEqual([
      { code: 'ADOPT_PASSWORD', role: 'cloudforms' },
    ]);
  });

  it.each(['db1', 'db2'])('does not judge the health while %s does not answer', async (lost) => {
    const others = Object.entries((await builtByHand()).facts.hosts).filter(([name]) => name !== lost);
    expect(listAdoptionFindings(adopting, { hosts: Object.fromEntries(others) }, true)).toEqual([]);
  });

  it('refuses an unhealthy cluster', async () => {
    const hosts = await builtByHand();
    const found = Object.entries(hosts.facts.hosts).map(([name, host]) => [name, { ...host, vipAnswers: false }]);
    expect(codes({ hosts: Object.fromEntries(found) as Facts['hosts'] })).toContain('ADOPT_UNHEALTHY');
  });

  it.each([
    ['host all all 127.0.0.1/32 trust', true],
    ['host all all 10.77.0.66/32 reject', true],
    ['hostssl vmdb_production cloudforms 10.77.0.0/24 scram-sha-256', true],
    ['host all all 10.77.0.0/24 ldap ldapserver=ldap', true],
    ['host all all 10.77.0.0/24 md5', false],
    ['hostssl reports reader 0.0.0.0/0 cert', false],
    ['host all,replication all 10.77.0.0/24 md5\nhost all all 0.0.0.0/0 reject', false],
  ])('reports a change of access at "%s": %s', async (lines, changes) => {
    const hosts = await builtByHand();
    hosts.host('db2').access = `${lines}\n`;
    expect(codes(hosts.facts).includes('ADOPT_ACCESS')).toBe(changes);
  });

  it('refuses to end the encryption of replication', async () => {
    const hosts = await builtByHand();
    setParameters(hosts, { primary_conninfo_opt: 'sslmode=verify-full' });
    expect(codes(hosts.facts)).toContain('ADOPT_TLS');
  });

  it('does not take a run that was killed in maintenance mode for complete', async () => {
    const hosts = await builtByHand();
    await run(hosts);
    hosts.configure({ properties: { 'maintenance-mode': 'on' } });
    for (const from of [adopting, releasing])
      expect(listAdoptionFindings(from, hosts.facts, true)).toEqual([
        { code: 'MAINTENANCE', command: 'cfha migrate postgresql --yes' },
      ]);
  });

  it('does not release a cluster whose former configuration is not saved', async () => {
    const hosts = await builtByHand();
    await run(hosts);
    expect(codes(hosts.facts, releasing)).toContain('RELEASE_UNSAVED');
  });
});
