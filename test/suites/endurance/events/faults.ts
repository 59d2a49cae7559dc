// The faults of the aged region. Each returns when it has had its effect.
import { perform } from '../../../harness/outages/fault.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { waitForNextPromotion, waitForPower } from '../../../harness/region/until.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import type { Event, Scene } from './event.ts';

const patienceSeconds = 300;

async function losePrimary({ stage }: Scene, lose: () => Promise<void>): Promise<void> {
  await waitForNextPromotion(stage, lose, patienceSeconds);
}

const failOverBy = (script: string) => (scene: Scene) =>
  losePrimary(scene, () => perform(scene.stage, scene.primary, script));

/** Runs the script on the node, and waits until the query has another answer there. */
async function replace({ stage }: Scene, node: string, { script, sql }: Readonly<{ script: string; sql: string }>) {
  const before = await sqlOn(stage, node, sql);
  await perform(stage, node, script);
  // The server or its node is away meanwhile.
  const ask = () => sqlOn(stage, { node, timeoutMs: 10_000 }, sql).catch(() => before);
  await waitUntil(`${node} has recovered`, async () => ![before, ''].includes(await ask()), patienceSeconds);
}

const checkpointerSql = "select backend_start from pg_stat_activity where backend_type = 'checkpointer'";

const restartStandbyBy = (script: string) => (scene: Scene) =>
  replace(scene, scene.standby, { script, sql: checkpointerSql });

async function cutPrimary(scene: Scene): Promise<void> {
  const { testbed } = scene.stage;
  const fencings = testbed.fenceLog().length;
  await losePrimary(scene, () => testbed.net('cut', scene.primary));
  await waitUntil('a fencing', () => testbed.fenceLog().length > fencings, patienceSeconds);
  await testbed.net('heal', scene.primary);
  await waitForPower(scene.stage);
}

async function loseStandby({ stage, standby }: Scene): Promise<void> {
  await stage.testbed.power('off', standby);
  await waitUntil(`fencing switches ${standby} on`, () => stage.testbed.isOn(standby), patienceSeconds);
}

const bulkLoad = `sql 'drop table if exists bulk; create table bulk as select n, md5(n::text) from generate_series(1, 400000) n'`;
const killPostmaster = 'kill -KILL "$(postmaster)"';
const reboot = 'systemctl reboot --no-block';

export const crash: Event = {
  name: 'the postmaster is killed',
  waitsLike: 'crash',
  isFailure: true,
  play: failOverBy(killPostmaster),
};

export const powerLoss: Event = {
  name: 'the primary loses its power',
  waitsLike: 'power loss',
  isFailure: true,
  play: (scene) => losePrimary(scene, () => scene.stage.testbed.power('off', scene.primary)),
};

export const faults: readonly Event[] = [
  crash,
  powerLoss,
  {
    name: 'the postmaster is killed after a bulk load',
    waitsLike: 'crash',
    isFailure: true,
    play: failOverBy(`${bulkLoad}; ${killPostmaster}`),
  },
  {
    name: 'the postmaster freezes',
    waitsLike: 'power loss',
    isFailure: true,
    play: failOverBy('kill -STOP "$(postmaster)"'),
  },
  {
    name: 'a backend is killed',
    waitsLike: 'power loss',
    isFailure: true,
    play: (scene) => replace(scene, scene.primary, { script: `kill -KILL $(child ' wiki ')`, sql: checkpointerSql }),
  },
  { name: 'the primary loses its cable', waitsLike: 'power loss', isFailure: true, play: cutPrimary },
  { name: 'the primary reboots', waitsLike: 'power loss', isShutdown: true, play: failOverBy(reboot) },
  { name: 'the standby’s postmaster is killed', waitsLike: 'power loss', play: restartStandbyBy(killPostmaster) },
  { name: 'the standby loses its power', waitsLike: 'power loss', play: loseStandby },
  { name: 'the standby reboots', waitsLike: 'power loss', play: restartStandbyBy(reboot) },
  {
    name: 'the stream breaks',
    waitsLike: 'switchover',
    play: (scene) =>
      replace(scene, scene.standby, {
        script: 'kill "$(child walreceiver)"',
        sql: 'select pid from pg_stat_wal_receiver',
      }),
  },
  {
    name: 'the services of cfha restart',
    waitsLike: 'none',
    play: async ({ stage }) => {
      for (const node of stage.nodes) await perform(stage, node, "systemctl try-restart 'cfha-*.service'");
    },
  },
  {
    name: 'a database is locked for 30 s',
    waitsLike: 'none',
    play: ({ stage, primary }) =>
      perform(stage, primary, "sql 'begin; alter database ledger rename to old_ledger; select pg_sleep(30); rollback'"),
  },
];
