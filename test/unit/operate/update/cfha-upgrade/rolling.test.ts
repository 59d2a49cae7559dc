import { describe, expect, it } from '@jest/globals';
import { reachGoals } from '../../../../../bootstrap/engine/goal-loop.ts';
import { buildRegionContext } from '../../../../../bootstrap/context.ts';
import type { Facts, HostFacts } from '../../../../../bootstrap/look/facts.ts';
import { listGoals } from '../../../../../bootstrap/plan.ts';
import { listExecutableFindings } from '../../../../../bootstrap/preflight/findings/executable.ts';
import { listUpgradeGoals, listUpgradeObstacles } from '../../../../../operate/update/cfha-upgrade/goals.ts';
import { hashText } from '../../../../../lib/host/files/transfer.ts';
import { findTooOldBuild, formatVersionLine, parseVersionLine } from '../../../../../meta/program-version.ts';
import { describeRegionRollout } from '../../../../../operate/update/cfha-upgrade/rolling.ts';
import { upgradeHosts } from '../../../../../operate/update/cfha-upgrade/rollout.ts';
import { aContext, aSpec, PretendHosts, three } from '../../../bootstrap/pretend-hosts.ts';

const former = aContext(aSpec(three));
const later = buildRegionContext({ ...former, executable: { path: '/later', bytes: 6, sha256: hashText('/later') } });

async function buildRegion(): Promise<PretendHosts> {
  const hosts = new PretendHosts(former);
  await reachGoals(listGoals(former), hosts.facts, hosts);
  hosts.story.length = 0;
  return hosts;
}

const listChangedNodes = ({ story }: PretendHosts) => [...new Set(story.map((line) => line.split(':')[0]))];

function withCluster(
  facts: Facts,
  change: (cluster: NonNullable<HostFacts['cluster']>) => HostFacts['cluster'],
): Facts {
  const hosts = Object.entries(facts.hosts).map(
    ([name, host]) => [name, { ...host, cluster: host.cluster && change(host.cluster) }] as const,
  );
  return { hosts: Object.fromEntries(hosts) };
}

function withFailure(facts: Facts): Facts {
  return withCluster(structuredClone(facts), (cluster) => {
    Object.assign(cluster.status.nodes['db2']?.attributes.reboot ?? {}, { 'fail-count-postgresql#monitor_4000': '1' });
    return cluster;
  });
}

describe('an upgrade', () => {
  it('changes the standbys first, and only the executable and the services', async () => {
    const hosts = await buildRegion();
    expect(await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts)).toMatchObject({ ended: 'done' });
    expect(listChangedNodes(hosts)).toEqual(['db2', 'db3', 'db1']);
    expect(
      hosts.story.filter((line) => !/\/usr\/sbin\/cfha|resource\.d|cfha-watcher|test the new files/.test(line)),
    ).toEqual([]);
    expect(await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts)).toMatchObject({
      ended: 'done',
      executed: 0,
    });
  });

  it('stops at a failure that appears some seconds after the first node', async () => {
    const hosts = await buildRegion();
    hosts.collectFacts = () => Promise.resolve({ facts: hosts.seconds() < 8 ? hosts.facts : withFailure(hosts.facts) });
    expect(await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts)).toMatchObject({
      report: { code: 'UPGRADE_STOPPED', host: 'db2' },
    });
    expect(listChangedNodes(hosts)).toEqual(['db2']);
  });

  it('continues after an interruption before any command', async () => {
    const whole = await buildRegion();
    await upgradeHosts(describeRegionRollout(later, whole), whole.facts);
    for (let commands = 0; commands < whole.story.length; commands++) {
      const hosts = await buildRegion();
      hosts.stopAfter = commands;
      expect(await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts)).toMatchObject({
        ended: 'interrupted',
      });
      hosts.stopAfter = Infinity;
      await upgradeHosts(describeRegionRollout(later, hosts), hosts.facts);
      expect(hosts.facts).toEqual(whole.facts);
    }
  });

  it('restarts a service that runs a replaced executable', async () => {
    const hosts = await buildRegion();
    hosts.host('db2').outdatedServices = ['cfha-serve.service'];
    const commands = listUpgradeGoals(former, 'db2').flatMap((goal) => goal.commands(hosts.facts));
    expect(commands.map(({ on, run }) => [on, ...run])).toEqual([
      ['db2', 'systemctl', 'try-restart', 'cfha-serve.service'],
    ]);
  });

  it('refuses a region file from before a node was added', async () => {
    const { facts } = await buildRegion();
    expect(listUpgradeObstacles(aContext(aSpec()), facts)).toContain(
      'db3: the region file lacks this node of the cluster',
    );
  });

  it('stops at a failure that the watcher has cleared meanwhile, and not at an earlier one', async () => {
    const { facts } = await buildRegion();
    const failed = withCluster(facts, (cluster) => {
      const { db2 } = cluster.status.nodes;
      if (db2 === undefined) return cluster;
      const reboot = { ...db2.attributes.reboot, 'cfha-last-failure': '1800000000 1 the postmaster has died' };
      const nodes = { ...cluster.status.nodes, db2: { ...db2, attributes: { ...db2.attributes, reboot } } };
      return { ...cluster, status: { ...cluster.status, nodes } };
    });
    expect(listUpgradeObstacles(later, failed, facts)).toEqual(['db2: Pacemaker has recorded a failure of PostgreSQL']);
    expect(listUpgradeObstacles(later, failed, failed)).toEqual([]);
  });

  it('needs the monitors of all nodes of the region', async () => {
    const { facts } = await buildRegion();
    const paused = withCluster(facts, (cluster) => ({ ...cluster, unmonitored: ['db1', 'removed'] }));
    expect(listUpgradeObstacles(later, facts)).toEqual([]);
    expect(listUpgradeObstacles(later, paused)).toEqual(['db1: Pacemaker does not monitor PostgreSQL']);
  });
});

describe('the installed cfha', () => {
  const format = (version: string, day: number, stateFormat = 2) =>
    `cfha ${version} (commit 0a1b+changes of 2026-12-${day}T10:00:00Z, state format ${stateFormat}, Node v26.1.0)`;

  it.each<[string, string, string | undefined, string[]]>([
    ['an earlier version with a later commit', format('1.8.5', 21), undefined, []],
    ['an earlier commit', format('1.9.0', 19), undefined, []],
    ['another build of the same commit', format('1.9.0', 20), undefined, []],
    ['a lower format', format('1.3.0', 19, 1), undefined, []],
    ['a broken file', '', undefined, []],
    ['a later commit', format('1.9.0', 21), undefined, ['DOWNGRADE']],
    ['a later version with an earlier commit', format('1.10.0', 19), undefined, ['DOWNGRADE']],
    ['a higher format', format('2.0.0', 21, 3), 'dpkg -i', ['STATE_FORMAT_NEWER']],
    ['an earlier package', format('1.8.0', 19), 'dpkg -i', ['EXECUTABLE_PACKAGED']],
    ['a broken package', '', 'dpkg -i', ['EXECUTABLE_PACKAGED']],
    ['a later package', format('2.0.0', 21), 'dpkg -i', ['DOWNGRADE', 'EXECUTABLE_PACKAGED']],
  ])('is %s', (_name, line, installer, codes) => {
    const found = listExecutableFindings(
      'db1',
      { build: parseVersionLine(line), installer },
      parseVersionLine(format('1.9.0', 20)),
    );
    expect(found.map(({ code }) => code)).toEqual(codes);
  });

  it.each([
    ['cfha 0.1.0 (commit 0a1b, Node v26.1.0)', '0.1.0 (commit 0a1b)'],
    [format('1.2.0+git20270104', 21), '1.2.0+git20270104 (commit 0a1b+changes)'],
  ])('is refused as %s', (line, name) => expect(findTooOldBuild(line)).toBe(name));

  it.each([format('1.3.0', 10), format('1.10.0', 21), format('2.0.0', 21), ''])('is admitted as "%s"', (line) =>
    expect(findTooOldBuild(line)).toBeUndefined(),
  );

  it('prints a version that it can parse', () => {
    expect(parseVersionLine(formatVersionLine('v26.1.0'))).toMatchObject({
      name: '0.0.0-source (commit source)',
      rank: [0, 0, 0, 0],
    });
  });
});
