import assert from 'node:assert/strict';
import { describe, expect, it } from '@jest/globals';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { buildJoinDelayGoal } from '../../../../bootstrap/fencing/sbd/goals.ts';
import { findWatchdogLevel } from '../../../../region/inventory/watchdog-level.ts';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { listEditCommands } from '../../../../bootstrap/cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { findWatchdogDifferences } from '../../../../bootstrap/cluster/cib/watchdog-differences.ts';
import { emptyConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { createCibEditor } from '../../../../lib/pacemaker/pcs.ts';
import {
  buildWatchdogLevelGoals,
  buildWatchdogPreparedGoals,
} from '../../../../bootstrap/fencing/sbd/watchdog-goals.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

const quorum = { host: 'arbiter', address: '10.77.0.3', password: { file: 'quorum.password' } };
const fencing = { ...aFile.fencing, watchdog: {} };
const without = aContext(aSpec({ quorum }));
const context = aContext(aSpec({ quorum, fencing }));

async function buildRegion(
  sbd: { active: boolean; enabled: boolean },
  more: Partial<HostFacts> = {},
): Promise<PretendHosts> {
  const hosts = new PretendHosts(without);
  await reachGoals(listGoals(without), hosts.facts, hosts);
  for (const host of Object.values(hosts.hosts))
    Object.assign(host, { units: { ...host.units, 'sbd.service': sbd } }, more);
  hosts.story.length = 0;
  return hosts;
}

describe('a region file with a watchdog level', () => {
  const device = { name: 'watchdog', level: 8, agent: 'fence_ipmilan', nodes: ['db1', 'db2'] };
  it.each<[string, object, string[]]>([
    ['a quorum device', { quorum }, []],
    ['two votes', {}, ['fencing.watchdog']],
    ['no device', { quorum, fencing: { watchdog: {} } }, []],
    ['no device, and two votes', { fencing: { watchdog: {} } }, ['fencing.watchdog']],
    ['half a device', { quorum, fencing: { watchdog: {}, agent: 'fence_pve' } }, ['fencing.password', 'fencing.hosts']],
    ['no device, but a power-on', { quorum, fencing: { watchdog: {}, power_on: 'watcher' } }, ['fencing.power_on']],
    ['the algorithm lms', { quorum: { ...quorum, algorithm: 'lms' } }, ['quorum.algorithm']],
    ['a very long token timeout', { quorum, cluster: { token: 60_000 } }, ['cluster.token']],
    [
      'its name and level in a device',
      { quorum, fencing: { watchdog: {}, devices: [device] } },
      ['fencing.devices[0].name', 'fencing.devices[0].level'],
    ],
  ])('is checked: %s', (_, keys, paths) =>
    expect(findConsistencyProblems({ ...aFile, fencing, ...keys }).map(({ path }) => path)).toEqual(paths),
  );

  it('is refused with /dev/null as the watchdog', () =>
    expect(() => aSpec({ fencing: { ...fencing, watchdog: { device: '/dev/null' } } })).toThrow(/device/));

  it('has a watchdog that outlasts each tolerated stall', () =>
    expect(findWatchdogLevel(aSpec({ fencing, cluster: { token: 20_000 } }))).toMatchObject({
      resetSeconds: 25,
      waitSeconds: 50,
    }));
});

it('a region without a device gets only levels with the watchdog, and no resource for them', () => {
  const spec = aSpec({ quorum, fencing: { watchdog: {} } });
  const { resources } = buildDesiredConfiguration(spec, context.layout);
  expect(resources.map(({ id }) => id)).toEqual(['pgvip', 'postgresql']);
  const differences = findWatchdogDifferences(spec, findWatchdogLevel(spec) ?? assert.fail(), emptyConfiguration);
  const added = listEditCommands(differences, createCibEditor('/f', context.dialect)).map((argv) =>
    argv.slice(3).join(' '),
  );
  expect(added.filter((line) => line.startsWith('stonith'))).toEqual(
    ['8 db1', '9 db1', '8 db2', '9 db2'].map((level) => `stonith level add ${level} watchdog --force`),
  );
});

describe('the watchdog level of a new region of two nodes', () => {
  it('adds the quorum device before sbd is enabled and the cluster starts', async () => {
    const hosts = new PretendHosts(context);
    const goals = listGoals(context);
    const started = goals.findIndex(({ id }) => id === 'cluster/started');
    await reachGoals(goals.slice(0, started + 1), hosts.facts, hosts);
    expect(hosts.story.filter((line) => /^db1: (add the quorum|enable sbd|start the cluster)/.test(line))).toEqual([
      'db1: add the quorum device',
      'db1: enable sbd.service',
      'db1: start the cluster',
    ]);
  });

  it('enables the device’s daemon where pcs has only started it', async () => {
    const hosts = await buildRegion({ active: false, enabled: false });
    for (const host of Object.values(hosts.hosts))
      host.units = { ...host.units, 'corosync-qdevice.service': { active: true, enabled: false } };
    await reachGoals(listGoals(without), hosts.facts, hosts);
    expect(hosts.story).toEqual(['db1: enable corosync-qdevice.service', 'db2: enable corosync-qdevice.service']);
  });
});

describe('the watchdog level of a running region', () => {
  it('is not relied on without --restart, and the package’s sbd is disabled meanwhile', async () => {
    const hosts = await buildRegion({ active: false, enabled: true });
    const waiting = buildWatchdogLevelGoals(context).slice(1);
    expect(await reachGoals([...buildWatchdogPreparedGoals(context), ...waiting], hosts.facts, hosts)).toMatchObject({
      waiting,
    });
    expect(hosts.story).toEqual(['db1: disable sbd.service', 'db2: disable sbd.service']);
  });

  it.each([
    ['without', without],
    ['with', context],
  ])('leaves the CIB before the first node restarts %s sbd', async (word, wanted) => {
    const hosts = await buildRegion({ active: true, enabled: true }, { sbdUse: 'level' });
    hosts.configure({ properties: { 'stonith-watchdog-timeout': '30' } });
    const lines = buildWatchdogLevelGoals(wanted)
      .slice(0, 2)
      .flatMap(({ commands }) => commands(hosts.facts))
      .map(({ on, summary }) => `${on}: ${summary}`);
    expect(lines.filter((line) => !line.includes('CIB'))).toEqual([
      'db1: create a private file',
      'db1: change the copy: property set stonith-watchdog-timeout=',
      'db1: push the changes to the cluster',
      `db2: restart the cluster ${word} sbd`,
      'db2: wait until PostgreSQL streams',
      'db1: switch over',
      `db1: restart the cluster ${word} sbd`,
      'db1: wait until PostgreSQL streams',
    ]);
  });

  it('restarts no node while the CIB still has the timeout', async () => {
    const hosts = await buildRegion({ active: true, enabled: true }, { sbdUse: 'level' });
    hosts.configure({ properties: { 'stonith-watchdog-timeout': '30' } });
    const idle = Object.assign(hosts, { mayRestart: true, act: () => Promise.resolve(undefined) });
    expect(await reachGoals(buildWatchdogLevelGoals(without), hosts.facts, idle)).toMatchObject({
      report: { code: 'NOT_REACHED', goal: 'fencing/watchdog-released' },
    });
  });

  it('is left alone if an administrator has built it', async () => {
    const { facts } = await buildRegion({ active: true, enabled: true });
    expect(buildWatchdogLevelGoals(without).flatMap(({ lacks }) => lacks(facts))).toEqual([]);
  });
});

describe('the start of Corosync', () => {
  const sbd = { disks: ['/dev/disk/by-id/wwn-1'], watchdog_timeout: 7 };

  it.each([
    ['a watchdog level', context, 30],
    ['a shared disk', aContext(aSpec({ fencing: { sbd } })), 14],
  ])('waits as long as sbd with %s', (_, wanted, seconds) => {
    const commands = buildJoinDelayGoal(wanted).commands(new PretendHosts(wanted).facts);
    expect(JSON.stringify(commands)).toContain(`ExecStartPre=/bin/sleep ${seconds}\\n`);
  });

  it('waits after a reset until the peer has noticed the loss, and has fenced through the shared disk', () => {
    const cluster = { failover: 'safe', token: 15_000 };
    const wanted = aContext(aSpec({ cluster, fencing: { sbd: { ...sbd, watchdog_timeout: 20 }, delay: 5 } }));
    const commands = JSON.stringify(buildJoinDelayGoal(wanted).commands(new PretendHosts(wanted).facts));
    // Token 15 s, consensus 18 s, delay 5 s, msgwait 40 s, margin 15 s.
    expect(commands).toMatch(/\/proc\/uptime.* 93 /);
    expect(commands).toContain('TimeoutStartSec=183');
  });

  it('no longer waits after the level has left the region file', async () => {
    const hosts = await buildRegion({ active: false, enabled: false });
    expect(buildJoinDelayGoal(without).lacks(hosts.facts)).toEqual([]);
    await reachGoals([buildJoinDelayGoal(context)], hosts.facts, hosts);
    const [first] = buildJoinDelayGoal(without).commands(hosts.facts);
    expect(first?.run.join(' ')).toBe('rm -f -- /etc/systemd/system/corosync.service.d/cfha-join-delay.conf');
  });
});
