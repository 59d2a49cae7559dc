// All endings: planned changes, failures, divergence, the standby's data and full disks.
import { losslessMessage } from '../../../operate/roles/switchover/steps.ts';
import { primaryOf } from '../region/seen.ts';
import type { Stage } from '../region/stage.ts';
import { untilMoreRows } from '../region/survived.ts';
import { waitForPrimary } from '../region/until.ts';
import {
  bin,
  data,
  killPostmaster,
  pcs,
  rebootBoth,
  shell,
  sql,
  stopNode,
  waitUntilStreaming,
  whileStopped,
} from '../region/words.ts';
import { expect, waitUntil } from '../waiting.ts';
import { standbyDataEndings } from './data.ts';
import { fillDisk, freeDisk, limitWal, smallDisk } from './disk.ts';
import { divergenceEndings } from './diverged.ts';
import type { Ending } from './ending.ts';

const switchovers = 10;

/** The switchover must prove that nothing is lost. */
async function switchOver(stage: Stage): Promise<void> {
  const [from = ''] = (await stage.look())?.promoted ?? [];
  const to = stage.otherThan(from);
  const start = performance.now();
  const said = await stage.must(to, ['cfha', 'switchover', '--yes']);
  const seconds = (performance.now() - start) / 1000;
  stage.say(`${from} → ${to}: the former primary streams after ${seconds.toFixed(1)} s`);
  expect(said.includes(losslessMessage), `no proof:\n${said}`);
  const senders = (await sql(stage, from, 'select count(*) from pg_stat_replication')).trim();
  expect(senders === '0', `${from} has streamed from itself, and still has ${senders} WAL senders`);
  await untilMoreRows(stage, to, 50);
}

const orderly: readonly Ending[] = [
  {
    name: 'cfha switchover',
    level: 'full',
    disrupt: async (stage, { standby }) => {
      await stage.must(standby, ['cfha', 'switchover', '--yes']);
    },
  },
  {
    name: `cfha switchover, ${switchovers} times`,
    level: 'full',
    disrupt: async (stage) => {
      for (let n = 0; n < switchovers; n++) await switchOver(stage);
    },
  },
  {
    name: 'cfha switchover is cancelled: the standby does not receive the end of the WAL',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await sql(stage, primary, "alter system set wal_sender_timeout = '4s'");
      await sql(stage, primary, 'select pg_reload_conf()');
      await shell(stage, standby, "pkill -STOP -f 'postgres: .*[w]alreceiver'");
      const { code, stdout } = await stage.on(standby, ['cfha', 'switchover', '--yes']);
      await stage.on(standby, ['pkill', '-CONT', '-f', 'postgres: .*[w]alreceiver']);
      expect(code === 1, `the switchover was not cancelled: exit code ${code}\n${stdout}`);
      await waitForPrimary(stage, primary);
      await stage.on(standby, ['cfha', 'cleanup', '--yes']);
      await sql(stage, primary, 'alter system reset wal_sender_timeout');
      await sql(stage, primary, 'select pg_reload_conf()');
    },
  },
  {
    name: 'the standby’s node is stopped and started',
    level: 'full',
    disrupt: (stage, pair) => whileStopped(stage, pair, () => Promise.resolve()),
  },
  {
    name: 'the primary’s node is stopped and started',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await stopNode(stage, standby, primary);
      await waitForPrimary(stage, standby);
      await pcs(stage, standby, 'cluster', 'start', primary);
    },
  },
  {
    name: 'both nodes are stopped, the standby first',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await stopNode(stage, primary, standby);
      await stopNode(stage, primary, primary);
      await pcs(stage, primary, 'cluster', 'start', '--all');
    },
  },
  {
    name: 'both nodes are stopped, the primary first',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await stopNode(stage, standby, primary);
      await waitForPrimary(stage, standby);
      await stopNode(stage, standby, standby);
      await pcs(stage, primary, 'cluster', 'start', '--all');
    },
  },
  {
    name: 'pcs cluster stop --all, start --all',
    level: 'full',
    disrupt: async (stage, { primary }) => {
      await pcs(stage, primary, 'cluster', 'stop', '--all');
      await pcs(stage, primary, 'cluster', 'start', '--all');
    },
  },
  { name: 'both servers are rebooted', level: 'full', seconds: 180, disrupt: rebootBoth },
  {
    name: 'the resource is disabled and enabled',
    level: 'full',
    disrupt: async (stage, { primary }) => {
      await pcs(stage, primary, 'resource', 'disable', 'postgresql-clone', '--wait=90');
      await pcs(stage, primary, 'resource', 'enable', 'postgresql-clone');
    },
  },
  {
    name: 'the primary’s node is put into standby and back',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await stage.must(primary, ['cfha', 'standby', primary, '--yes']);
      await waitForPrimary(stage, standby);
      await stage.must(primary, ['cfha', 'unstandby', primary, '--yes']);
    },
  },
  {
    name: 'the primary’s node is banned and cleared',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      await stage.must(primary, ['crm_resource', '--ban', '--resource=postgresql-clone', `--node=${primary}`]);
      await waitForPrimary(stage, standby);
      await stage.must(primary, ['crm_resource', '--clear', '--resource=postgresql-clone', `--node=${primary}`]);
    },
  },
  {
    name: 'PostgreSQL is restarted in maintenance mode',
    level: 'full',
    disrupt: async (stage, { primary }) => {
      await pcs(stage, primary, 'property', 'set', 'maintenance-mode=true');
      await shell(
        stage,
        primary,
        `cd /; runuser -u postgres -- ${bin}/pg_ctl -D ${data} -w -m fast restart >/dev/null 2>&1 </dev/null`,
      );
      await pcs(stage, primary, 'property', 'set', 'maintenance-mode=false');
    },
  },
  {
    name: 'both are restarted one by one, as for a minor upgrade',
    level: 'full',
    disrupt: async (stage, { primary, standby }) => {
      for (const node of [standby, primary]) {
        await stage.must(node, ['cfha', 'standby', node, '--yes']);
        await stage.must(node, ['cfha', 'unstandby', node, '--yes']);
      }
    },
  },
];

const failures: readonly Ending[] = [
  {
    name: 'the primary’s postmaster is killed',
    level: 'full',
    maxLostRows: 1, // a commit may be acknowledged while the WAL sender has died already
    disrupt: async (stage, { primary, standby }) => {
      await killPostmaster(stage, primary);
      await waitForPrimary(stage, standby);
    },
  },
  {
    name: 'the primary’s postmaster is frozen',
    level: 'full',
    maxLostRows: 1,
    seconds: 240,
    disrupt: async (stage, { primary, standby }) => {
      await shell(stage, primary, 'pkill -STOP -u postgres postgres');
      await waitForPrimary(stage, standby, 300);
    },
  },
  {
    name: 'the primary’s plug is pulled',
    level: 'full',
    maxLostRows: 1,
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await stage.testbed.power('off', primary);
      await waitForPrimary(stage, standby);
    },
  },
  {
    name: 'the primary’s network is cut and healed',
    level: 'full',
    maxLostRows: 1,
    seconds: 180,
    disrupt: async (stage, { primary, standby }) => {
      await stage.testbed.net('cut', primary);
      await waitForPrimary(stage, standby);
      await stage.testbed.net('heal', primary);
    },
  },
];

const disks: readonly Ending[] = [
  ...(['standby', 'primary'] as const).map((which): Ending => ({
    name: `the disk of the ${which} is full`,
    level: 'full',
    recoversAlone: false,
    maxLostRows: 1,
    remedy: { says: 'free space, cleanup', act: (stage, { standby }) => freeDisk(stage, standby) },
    disrupt: async (stage, pair) => {
      for (const node of stage.nodes) await limitWal((text) => sql(stage, node, text), '160MB');
      await whileStopped(stage, pair, () => smallDisk(stage, pair.standby));
      await waitUntilStreaming(stage, pair.standby);
      if (which === 'primary') await stage.must(pair.primary, ['cfha', 'switchover', '--yes']);
      await fillDisk(stage, pair.standby);
      const writer = which === 'primary' ? pair.standby : pair.primary;
      // Less than the primary retains, so that the standby can stream again when space is free.
      for (let files = 0; files < 6; files++) await sql(stage, writer, 'select pg_switch_wal()').catch(() => '');
      await waitUntil('the server with the full disk fails', () => isOutOfService(stage, pair.standby), 120);
    },
  })),
];

/** True if the node is neither the primary nor a streaming standby. */
async function isOutOfService(stage: Stage, node: string): Promise<boolean> {
  const seen = await stage.look();
  const status = seen?.attributes[node]?.['postgresql-data-status'] ?? '';
  return seen !== undefined && primaryOf(seen) !== node && !status.startsWith('STREAMING');
}

export const endings: readonly Ending[] = [
  ...orderly,
  ...failures,
  ...divergenceEndings,
  ...standbyDataEndings,
  ...disks,
];
