// What a bootstrapped region survives.
import { withClient } from '../../testbed/client-process.ts';
import { unhealthy } from '../seen.ts';
import { untilHealthy } from '../stage.ts';
import { expectKept, survive, untilFollows } from '../survived.ts';
import type { RegionCase } from '../../suite/on-testbed.ts';
import { limitTime } from '../../suite/time-limits.ts';
import { addressOf } from '../../testbed/layout.ts';
import { expect, staysWhile, waitUntil } from '../../waiting.ts';
import { killPostmaster, waitUntilOffline } from '../words.ts';

const plugPulled: RegionCase = {
  name: 'the primary loses its power: the standby is promoted, the old primary fenced, no acknowledged row lost',
  from: 'bootstrapped',
  level: 'release',
  labels: ['data-safety'],
  ends: 'otherwise',
  play: async (stage) => {
    const survived = await survive(stage, (primary) => stage.testbed.power('off', primary));
    expectKept(survived);
    const { before, after, fenced } = survived;
    const vm = stage.testbed.status().nodes.find((node) => node.name === before)?.vm;
    expect(fenced.length > 0, 'the vCenter was not asked to do anything');
    expect(
      fenced.every((entry) => entry.vm === vm && entry.from === addressOf(after) && entry.result === 'ok'),
      `the vCenter was asked for something else: ${JSON.stringify(fenced)}`,
    );
    await waitUntil(`${before} has power again`, () => Promise.resolve(stage.testbed.isOn(before)), 60);
    await untilFollows(stage, before);
  },
};

const serverKilled: RegionCase = {
  name: 'the primary’s postmaster is killed: the standby is promoted and serves',
  from: 'bootstrapped',
  level: 'release',
  covers: ['cleanup'],
  ends: 'otherwise',
  play: async (stage) => {
    // Neither Pacemaker nor the watcher may clear the failure.
    await stage.must(stage.nodes[0], [
      'crm_resource',
      '-r',
      'postgresql',
      '--meta',
      '-p',
      'failure-timeout',
      '-v',
      '0',
    ]);
    const survived = await survive(stage, async (primary) => {
      await killPostmaster(stage, primary);
    });
    // asynchronous: a commit may be acknowledged while the WAL sender has died already (measured upstream: 1 run in 3)
    expectKept(survived, 1);
    expect(survived.fenced.length === 0, 'a node was fenced for a server that only died');
    const said = await stage.must(survived.after, ['cfha', 'cleanup', '--yes']);
    expect(said.includes(`PostgreSQL runs on ${survived.before} again`), `cfha cleanup had nothing to clear:\n${said}`);
    await untilFollows(stage, survived.before);
  },
};

const oneReturns: RegionCase = {
  name: 'both nodes lose their power, and only the standby returns: the remedy of cfha status makes it the primary',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const [primary = ''] = (await stage.look())?.promoted ?? [];
    const standby = stage.otherThan(primary);
    await Promise.all(stage.nodes.map((node) => stage.testbed.power('off', node)));
    await stage.testbed.power('on', standby);
    const untilStatus = (text: RegExp) =>
      waitUntil(
        `the status has ${text.source}`,
        async () => text.test((await stage.on(standby, ['cfha', 'status'])).stdout),
        240,
      );
    await untilStatus(/\[QUORUM_LOST\]/);
    await stage.must(standby, ['pcs', 'quorum', 'unblock', '--force']);
    await waitUntil(`${standby} is promoted`, async () => (await stage.look())?.promoted.join() === standby, 240);
    expect(!stage.testbed.isOn(primary), 'the absent node was fenced, and so started');
    await stage.testbed.power('on', primary);
    await untilFollows(stage, primary);
  },
};

const quiet: RegionCase = {
  name: 'a healthy region stays as it is while a client works: no attribute changes, nothing is restarted',
  from: 'bootstrapped',
  level: 'full',
  ends: 'as it began',
  play: async (stage) => {
    const before = JSON.stringify((await untilHealthy(stage, 60)).attributes);
    const same = async (): Promise<boolean> => JSON.stringify((await stage.look())?.attributes) === before;
    const report = await staysWhile('the attributes of a healthy region', same, () => stage.client(30).report);
    expect(
      report.missing === 0 && report.longestOwnGap <= limitTime(0.3),
      `the client saw gaps: ${JSON.stringify(report)}`,
    );
  },
};

const standbyLost: RegionCase = {
  name: 'the standby loses its power: the primary continues, and the standby comes back by itself',
  from: 'bootstrapped',
  level: 'full',
  ends: 'otherwise',
  play: async (stage) => {
    const [primary = ''] = (await stage.look())?.promoted ?? [];
    const standby = stage.otherThan(primary);
    const report = await withClient(stage.client(300), async () => {
      await stage.testbed.power('off', standby);
      await waitUntilOffline(stage, standby);
      await waitUntil(
        'a healthy region',
        async () => {
          const seen = await stage.look();
          return seen !== undefined && unhealthy(seen).length === 0 && seen.promoted[0] === primary;
        },
        180,
      );
    });
    expect(report.missing === 0, `${report.missing} acknowledged rows are missing`);
    stage.say(`client: longest gap ${report.longestGap.toFixed(1)} s`);
  },
};

export const regionScenarios: readonly RegionCase[] = [quiet, plugPulled, serverKilled, standbyLost, oneReturns];
