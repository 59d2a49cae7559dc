import { describe, expect, it } from '@jest/globals';
import { findUnreachedGoals } from '../../../../bootstrap/engine/goal.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { aContext, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { buildNoPendingRestartGoal } from '../../../../bootstrap/server/goals.ts';

const context = aContext();
const { properties: sound } = buildDesiredConfiguration(context.spec, context.layout);

async function made(): Promise<PretendHosts> {
  const hosts = new PretendHosts(context);
  await reachGoals(listGoals(context), hosts.facts, hosts);
  hosts.story.length = 0;
  return hosts;
}

const open = (hosts: PretendHosts, of = context) =>
  findUnreachedGoals(listGoals(of), hosts.facts).map(({ goal }) => goal.id);

describe('a region that has drifted', () => {
  it.each<[string, (hosts: PretendHosts) => void, string, RegExp]>([
    [
      'by a stopped pcsd',
      (h) => void (h.host('db2').units = { ...h.host('db2').units, 'pcsd.service': { active: false, enabled: true } }),
      'cluster/pcsd',
      /^db2: enable and start pcsd$/,
    ],
    [
      'by a changed password file',
      (h) => h.change('db1', '/etc/cfha/fencing.password'),
      'nodes/secrets',
      /^db1: write \/etc\/cfha\/fencing.password/,
    ],
    [
      'by an edited pg_hba.conf',
      (h) => h.addAccess('db2', 'host all all 0.0.0.0/0 trust\n'),
      'postgres/access',
      /^db2: (let PostgreSQL test|check that|write|reload)/,
    ],
    [
      'by edited settings',
      (h) => h.change('db2', '/var/lib/postgresql/15/main/cfha.conf'),
      'postgres/settings',
      /^db2: (let PostgreSQL test|write|reload)/,
    ],
    [
      'by an edited file that was not loaded',
      (h) => void (h.host('db1').unloadedFiles = ['/data/postgresql.conf']),
      'postgres/settings',
      /^db1: reload PostgreSQL$/,
    ],
    [
      'by an enabled server',
      (h) =>
        void (h.host('db1').units = { ...h.host('db1').units, 'postgresql.service': { active: false, enabled: true } }),
      'postgres/service',
      /^db1: disable/,
    ],
    [
      'by a property',
      (h) => h.configure({ properties: { 'stonith-enabled': 'false' } }),
      'cluster/configured',
      /^db1: /,
    ],
    [
      'by continuing without quorum',
      (h) => h.configure({ properties: { ...sound, 'no-quorum-policy': 'ignore' } }),
      'cluster/configured',
      /^db1: /,
    ],
    ['by a constraint that is gone', (h) => h.configure({ constraints: [] }), 'cluster/configured', /^db1: /],
  ])('%s is seen, and repaired there alone', async (_, drift, goal, commands) => {
    const hosts = await made();
    expect(open(hosts)).toEqual([]);
    drift(hosts);
    expect(open(hosts)).toEqual([goal]);
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done', waiting: [] });
    expect(open(hosts)).toEqual([]);
    expect(hosts.story.filter((line) => !commands.test(line))).toEqual([]);
  });

  it('by a line of another role in pg_hba.conf is none, and a repair leaves the line there', async () => {
    const hosts = await made();
    const line = 'host vmdb_production reporting 10.77.0.0/24 scram-sha-256\n';
    for (const name of ['db1', 'db2']) hosts.addAccess(name, line);
    expect(open(hosts)).toEqual([]);
    hosts.host('db2').access = (hosts.host('db2').access ?? '').replace('local all postgres peer # cfha\n', '');
    expect(open(hosts)).toEqual(['postgres/access']);
    await reachGoals(listGoals(context), hosts.facts, hosts);
    expect(hosts.host('db2').access).toBe(formatNewAccessFile(context.spec) + line);
    const removing = { ...context, removeForeign: true };
    expect(open(hosts, removing)).toEqual(['postgres/access']);
    await reachGoals(listGoals(removing), hosts.facts, hosts);
    expect(hosts.host('db1').access).toBe(formatNewAccessFile(context.spec));
    expect(hosts.story).toContain(
      'db1: check that /var/lib/postgresql/15/main/pg_hba.conf is unchanged, and keep a copy: /var/lib/postgresql/15/main/pg_hba.conf.before-cfha',
    );
  });

  it('exempts its virtual IP from a default migration threshold', async () => {
    const hosts = await made();
    hosts.configure({ resourceDefaults: { 'resource-stickiness': '100', 'migration-threshold': '1' } });
    expect(findUnreachedGoals(listGoals(context), hosts.facts)).toMatchObject([
      { lacks: ['resource pgvip: meta migration-threshold is 1, not INFINITY'], restarts: [] },
    ]);
    await reachGoals(listGoals(context), hosts.facts, hosts);
    expect(open(hosts)).toEqual([]);
  });

  it('loses the record of a failed start, and is probed, before a parameter changes', async () => {
    const { facts } = await made();
    const other = aContext(aSpec({ postgres: { ...aSpec().postgres, parameters: { stop_escalate: '30' } } }));
    const plan = (of: typeof context, history: object) => {
      const hosts = Object.entries(facts.hosts).map(
        ([name, host]) => [name, { ...host, cluster: host.cluster && { ...host.cluster, ...history } }] as const,
      );
      const seen = { hosts: Object.fromEntries(hosts) };
      const goals = listGoals(of).filter((goal) => goal.lacks(seen).length > 0);
      return goals.map((goal) => (goal.id === 'cluster/history' ? goal.commands(seen).map(({ run }) => run) : goal.id));
    };
    const refresh = ['crm_resource', '--resource=postgresql-clone', '--refresh', '--node=db2'];
    expect(plan(other, { leftFailures: ['db2'] })).toEqual([[refresh], 'cluster/parameters']);
    expect(plan(other, { unprobed: ['db2'] })).toEqual([[], 'cluster/parameters']);
    expect(plan(context, { leftFailures: ['db2'] })).toEqual([]);
  });

  it('is not restarted without --restart', async () => {
    const hosts = await made();
    const other = aContext(aSpec({ postgres: { ...aSpec().postgres, parameters: { stop_escalate: '30' } } }));
    expect(findUnreachedGoals(listGoals(other), hosts.facts)).toMatchObject([
      { goal: { id: 'cluster/parameters' }, restarts: ['PostgreSQL on every node'] },
    ]);
    expect(await reachGoals(listGoals(other), hosts.facts, hosts)).toMatchObject({
      ended: 'done',
      executed: 0,
      waiting: [{ id: 'cluster/parameters' }],
    });
    expect(hosts.story).toEqual([]);
    hosts.mayRestart = true;
    expect(await reachGoals(listGoals(other), hosts.facts, hosts)).toMatchObject({ ended: 'done', waiting: [] });
    expect(hosts.story.filter((line) => line.includes('change the copy'))).toEqual([
      'db1: change the copy: resource update postgresql',
    ]);
    expect(open(hosts, other)).toEqual([]);
  });

  it('with settings that wait for a restart restarts the standby first, with --restart', async () => {
    const hosts = await made();
    for (const name of ['db1', 'db2'])
      hosts.host(name).pendingRestart = [{ name: 'shared_buffers', now: '1', next: '2' }];
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({
      waiting: [{ id: 'postgres/in-force' }],
    });
    hosts.mayRestart = true;
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done', executed: 2 });
    expect(hosts.story).toEqual(['db2: restart PostgreSQL', 'db1: restart PostgreSQL']);
  });

  it.each([
    ['300', ['db2: restart PostgreSQL', 'db1: switch over'], 'the primary moves from db1'],
    ['50', ['db1: restart PostgreSQL', 'db2: restart PostgreSQL'], 'a switchover cannot lower a limit'],
  ])('with --switchover announces how max_connections changes from 100 to %s', async (next, commands, effect) => {
    const hosts = await made();
    for (const name of ['db1', 'db2'])
      hosts.host(name).pendingRestart = [{ name: 'max_connections', now: '100', next }];
    const goal = buildNoPendingRestartGoal({ ...context, switchover: true });
    expect(goal.commands(hosts.facts).map(({ on, summary }) => `${on}: ${summary}`)).toEqual(commands);
    expect(goal.effects?.(hosts.facts)).toEqual([expect.stringContaining(effect), expect.stringMatching(/^db2: /)]);
  });

  it.each([
    [undefined, 1],
    [3600, 0],
  ])('with a delay of %s s, a limit that a restart has kept makes %d differences', async (delay, count) => {
    const hosts = await made();
    hosts.host('db2').pendingRestart = [{ name: 'max_connections', now: '300', next: '100', isKept: true }];
    const nodes = context.spec.nodes.map((node) => ({ ...node, replay_delay: delay }));
    const goal = buildNoPendingRestartGoal({ ...context, spec: { ...context.spec, nodes } });
    expect(goal.lacks(hosts.facts)).toHaveLength(count);
  });

  it('with a lower limit restarts the primary first, because a standby starts with at least the limits of its primary', async () => {
    const hosts = await made();
    const lowered = { name: 'max_connections', now: '300', next: '100' };
    for (const name of ['db1', 'db2']) hosts.host(name).pendingRestart = [lowered];
    hosts.mayRestart = true;
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done', executed: 2 });
    expect(hosts.story).toEqual(['db1: restart PostgreSQL', 'db2: restart PostgreSQL']);
  });
});
