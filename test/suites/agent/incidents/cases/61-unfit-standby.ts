// The synchronous standby could not serve the application, and the other standby could.
import assert from 'node:assert/strict';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { quick, three } from '../../../../harness/agent/scenarios/pairs.ts';
import { attribute, configure, monitor, transition, work } from '../../../../harness/agent/scenario.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase, ServersContext } from '../case.ts';

const replaceUnfitStandby = (quorum: string): ServersCase => ({
  number: 61,
  kind: 2,
  setup: 'servers',
  title: `a synchronous standby becomes unfit, with synchronous_standbys=${quorum}`,
  play: async ({ cluster }) => {
    const region = await cluster({ mode: 'sync', nodes: three, parameters: { synchronous_standbys: quorum } });
    await region.must(0, ...quick('n2', 'n3'));
    for (const [unfit, fit] of [
      ['n2', 'n3'],
      ['n3', 'n2'],
    ] as const) {
      await region.does(
        attribute(unfit, 'cfpgsql-unfit', 'SETTINGS_UNFIT'),
        attribute(fit, 'cfpgsql-unfit', undefined),
      );
      const isReplaced = async (): Promise<boolean> => {
        await region.must(8, work('n1'), monitor('n1'));
        return (await listAwaited(region)) === fit && region.attribute(fit, 'score') === '100';
      };
      await waitUntil(`commits wait only for ${fit}`, isReplaced, 40);
      expect(region.attribute(unfit, 'score') === '-INFINITY', `${unfit} is still a candidate`);
    }
    return 'The fit standby takes its place.';
  },
});

const awaitedSql = "select application_name as name from pg_stat_replication where sync_state <> 'async' order by 1";
const listAwaited = async (region: Cluster): Promise<string> =>
  (await region.ask<{ name: string }>('n1', awaitedSql)).map(({ name }) => name).join();

async function monitorUntilAwaited(region: Cluster, names: string): Promise<void> {
  const isReached = async (): Promise<boolean> => {
    await region.must(8, monitor('n1'));
    return (await listAwaited(region)) === names;
  };
  await waitUntil(`commits wait for "${names}"`, isReached, 60);
}

/** Calls `meanwhile` while a standby streams, but lacks this much WAL. */
async function withLag(
  region: Cluster,
  { node, bytes }: { node: string; bytes: number },
  meanwhile: () => Promise<void>,
): Promise<void> {
  const [receiver] = await region.ask<{ pid: number }>(node, 'select pid from pg_stat_wal_receiver');
  assert(receiver !== undefined);
  process.kill(receiver.pid, 'SIGSTOP');
  try {
    await region.ask(
      'n1',
      `select set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'bulk', repeat('x', ${bytes}))`,
    );
    await meanwhile();
  } finally {
    process.kill(receiver.pid, 'SIGCONT');
  }
}

async function buildRegion({ cluster }: ServersContext, quorum: string): Promise<Cluster> {
  const region = await cluster({ mode: 'sync', nodes: three, parameters: { synchronous_standbys: quorum } });
  await region.does(...three.map((node) => configure(node, 'wal_sender_timeout = 0')));
  await region.must(0, ...quick('n2', 'n3'));
  await monitorUntilAwaited(region, quorum === '0' ? 'n2' : 'n2,n3');
  return region;
}

const about = {
  number: 61,
  kind: 2,
  setup: 'servers',
} as const;
const markUnfit = attribute('n2', 'cfpgsql-unfit', 'SETTINGS_UNFIT');

const awaitLaggingStandby = (quorum: string): ServersCase => ({
  ...about,
  title: `the only fit standby lags, with synchronous_standbys=${quorum}`,
  play: async (context) => {
    const region = await buildRegion(context, quorum);
    const before = await listAwaited(region);
    await withLag(region, { node: 'n3', bytes: 8e6 }, async () => {
      await region.must(8, markUnfit, monitor('n1'), monitor('n1'), work('n1'));
      assert.equal(await listAwaited(region), before);
    });
    await monitorUntilAwaited(region, 'n3');
    return 'The unfit standby confirms the commits until the other one has caught up.';
  },
});

const takeBack: ServersCase = {
  ...about,
  title: 'the fit standby hangs while it replaces the unfit one',
  play: async (context) => {
    const region = await buildRegion(context, '0');
    await withLag(region, { node: 'n3', bytes: 1000 }, async () => {
      await region.must(8, markUnfit, monitor('n1'));
      await monitorUntilAwaited(region, 'n2');
      assert.match(region.attribute('n3', 'replacement') ?? '', /^failed /);
    });
    await region.must(8, work('n1'), monitor('n1'), monitor('n1'));
    assert.equal(await listAwaited(region), 'n2');
    return 'The agent takes the replacement back, and does not try it again.';
  },
};

const succeedLostStandby: ServersCase = {
  ...about,
  title: 'the synchronous standby stops while the other one lags',
  play: async (context) => {
    const region = await buildRegion(context, '0');
    await withLag(region, { node: 'n3', bytes: 8e6 }, async () => {
      await region.must(0, ...transition('stop', 'n2'));
      await region.must(8, monitor('n1'), monitor('n1'), work('n1'));
      assert.deepEqual([await listAwaited(region), region.attribute('n3', 'score')], ['', '-INFINITY']);
    });
    await monitorUntilAwaited(region, 'n3');
    return 'That standby becomes synchronous when it has nearly all WAL.';
  },
};

export const cases: readonly ServersCase[] = [
  ...['0', '1'].flatMap((quorum) => [replaceUnfitStandby(quorum), awaitLaggingStandby(quorum)]),
  takeBack,
  succeedLostStandby,
];
