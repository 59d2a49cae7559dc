import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import type { SbdDiskFacts } from '../../../../bootstrap/fencing/sbd/disk.ts';
import { formatSbdSettings, withSbdSettingsCopy } from '../../../../bootstrap/fencing/sbd/settings.ts';
import type { HostFacts } from '../../../../bootstrap/look/facts.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { buildSbdGoals, buildSbdSettingsFile } from '../../../../bootstrap/fencing/sbd/goals.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { listSbdFindings } from '../../../../bootstrap/preflight/findings/fencing/sbd.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../pretend-hosts.ts';

const disk = '/dev/disk/by-id/shared';
const sbd = { disks: [disk], watchdog: '/dev/watchdog', watchdog_timeout: 10 };
const context = aContext(aSpec({ fencing: { sbd } }));
const withDisk = (state: SbdDiskFacts) => ({ sbd: { hasWatchdog: true, disks: { [disk]: state } } });
const withHeader = (uuid: string, timeouts = [10, 20]) => withDisk({ state: 'made', uuid, timeouts });

function buildHosts(db1: Partial<HostFacts>, db2 = db1): PretendHosts {
  const hosts = new PretendHosts(context);
  Object.assign(hosts.host('db1'), db1);
  Object.assign(hosts.host('db2'), db2);
  return hosts;
}

describe('a region file with sbd', () => {
  it.each<[string, object, string[]]>([
    ['a shared disk', { fencing: { sbd } }, []],
    ['a disk twice', { fencing: { sbd: { disks: [disk, disk] } } }, ['fencing.sbd.disks']],
    ['another fence device', { fencing: { sbd, agent: 'fence_pve' } }, ['fencing.agent']],
    ['the short timeouts', { fencing: { sbd }, cluster: { failover: 'fast' } }, ['cluster.failover']],
  ])('is checked: %s', (_, keys, paths) =>
    expect(findConsistencyProblems({ ...aFile, ...keys }).map(({ path }) => path)).toEqual(paths),
  );

  it.each([{}, { disks: [] }])('is refused without a disk: %j', (diskless) =>
    expect(() => aSpec({ fencing: { sbd: diskless } })).toThrow(/disks/),
  );

  it('has a device whose timeouts exceed msgwait, and no fencing by a wait alone', () => {
    const { resources, properties } = buildDesiredConfiguration(context.spec, context.layout);
    const attributes = { devices: disk, power_timeout: '30', pcmk_reboot_timeout: '80' };
    expect(resources[0]).toMatchObject({ agent: 'stonith:fence_sbd', attributes });
    expect(properties).not.toHaveProperty('stonith-watchdog-timeout');
  });
});

describe('the goals of sbd', () => {
  const [shared] = buildSbdGoals(context);

  it('come between the creation and the start of the cluster', () => {
    const ids = listGoals(context).map(({ id }) => id);
    const between = ids.slice(ids.indexOf('cluster/created') + 1, ids.indexOf('cluster/started'));
    expect(between).toEqual(['fencing/sbd-disks', 'fencing/sbd', 'fencing/join-delay']);
  });

  it('write the header on one node only', () =>
    expect(shared?.commands(buildHosts(withDisk({ state: 'blank' })).facts).map(({ on }) => on)).toEqual(['db1']));

  it.each([
    ['the same header', withHeader('a'), 0],
    ['another header', withHeader('b'), 1],
    ['a blank disk', withDisk({ state: 'blank' }), 1],
  ])('compare the disks, and overwrite nothing, if the second node reads %s', (_, db2, problems) => {
    const { facts } = buildHosts(withHeader('a'), db2);
    expect([shared?.lacks(facts).length, shared?.commands(facts)]).toEqual([problems, []]);
  });

  it('name each node’s slot as the cluster names the node', () =>
    expect(buildSbdSettingsFile(context, sbd, 'db2').content).toContain('SBD_OPTS="-n db2"\n'));
});

describe('the preflight of sbd', () => {
  const file = buildSbdSettingsFile(context, sbd, 'db1');
  const on = { active: true, enabled: true };
  const off = { active: false, enabled: false };
  const corosync = { name: 'dc1', nodes: context.spec.nodes, twoNode: true, waitForAll: true };
  const created = { ...withHeader('a'), corosync, units: { 'corosync.service': off } };
  const running = { ...created, files: { [file.path]: file }, units: { 'corosync.service': on, 'sbd.service': on } };
  const stopped = { 'corosync.service': { active: false, enabled: true } };
  it.each<[string, Partial<HostFacts>, string[]]>([
    ['a blank disk', withDisk({ state: 'blank' }), []],
    ['no watchdog and no disk', {}, ['SBD_WATCHDOG', 'SBD_DISK']],
    ['a disk with data', withDisk({ state: 'foreign' }), ['SBD_DISK']],
    ['a header with a shorter wait', withHeader('a', [10, 10]), ['SBD_DISK']],
    ['a cluster that has never started', created, []],
    ['a cluster that runs with these settings', running, []],
    ['a cluster that runs with other settings', { ...running, files: {} }, ['SBD_LATE']],
    ['a stopped cluster with other settings', { ...running, files: {}, units: stopped }, ['SBD_LATE']],
    ['a cluster that runs without sbd', { ...running, units: { 'corosync.service': on } }, ['SBD_LATE']],
  ])('judges %s', (_, host, codes) =>
    expect(listSbdFindings(context, 'db1', buildHosts(host).host('db1')).map(({ code }) => code)).toEqual(codes),
  );
});

it('an administrator’s settings of sbd stay in a copy, however often cfha replaces the file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-sbd-'));
  const file = join(folder, 'sbd');
  writeFileSync(file, 'SBD_OPTS=-v\n');
  const [program, ...words] = withSbdSettingsCopy(file, ['tee', file]);
  for (const node of ['db1', 'db2']) execFileSync(program, words, { input: formatSbdSettings(sbd, node) });
  const texts = [file, `${file}.before-cfha`].map((path) => readFileSync(path, 'utf8'));
  rmSync(folder, { recursive: true });
  expect(texts).toEqual([formatSbdSettings(sbd, 'db2'), 'SBD_OPTS=-v\n']);
});
