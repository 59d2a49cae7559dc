// Crashes, slow checkpoints and slow fence devices cost seconds.
import assert from 'node:assert/strict';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { shell, sql } from '../../harness/region/words.ts';
import { expectNoLoss, whileWriting } from '../../harness/region/writing.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { findRoles, untilWrites } from './words.ts';

const countInLog = async (stage: Stage, node: string, text: string): Promise<number> =>
  Number(await shell(stage, node, `cat ${stage.paths.data}/log/* | grep -c '${text}' || :`));

const killBackend = "kill -KILL $(pgrep -f 'postgres: [c]loudforms vmdb' | head -n1)";

/** The startup process stands still, as if it had a million files to flush. It does not end a fast shutdown either. */
async function crashWithEndlessRecovery(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const ballast = `${stage.paths.data}/ballast`;
  await shell(stage, primary, `install -d -o postgres ${ballast}; cd ${ballast}; seq 20000 | xargs touch`);
  await sql(stage, primary, 'alter system set recovery_init_sync_method = fsync');
  await sql(stage, primary, 'select pg_reload_conf()');
  const fast = await countInLog(stage, primary, 'fast shutdown request');
  await expectNoLoss(stage, 'a crash', async () => {
    await shell(
      stage,
      primary,
      `${killBackend}; until pkill -STOP -f 'postgres: [s]tartup'; do sleep 0.01; done; rm -r ${ballast}`,
    );
    await waitUntil(`${standby} is the primary`, async () => (await stage.look())?.promoted.join() === standby, 40);
  });
  assert.equal(await countInLog(stage, primary, 'fast shutdown request'), fast);
}

async function surviveLackOfMemory(stage: Stage): Promise<void> {
  const { primary } = await findRoles(stage);
  const unit = `$(grep -o '[^/]*$' /proc/$(head -n1 ${stage.paths.data}/postmaster.pid)/cgroup | tail -n1)`;
  assert.equal(await shell(stage, primary, `systemctl show --value --property=OOMPolicy ${unit}`), 'continue\n');
  assert.equal(await sql(stage, primary, 'show recovery_init_sync_method'), 'syncfs\n');
  const readStart = () => shell(stage, primary, 'systemctl show --value --property=InvocationID pacemaker');
  const started = await readStart();
  await whileWriting(stage, 'a killed backend', () =>
    shell(stage, primary, killBackend).then(() => untilWrites(stage, 60)),
  );
  assert.equal(await readStart(), started);
}

/** The checkpointer runs for a moment every three seconds, for longer than the timeout of a demotion. */
async function switchOverFromStandby(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const crashes = await countInLog(stage, primary, 'immediate shutdown');
  const create = "format('create table many%s as select 1', n)";
  await sql(stage, primary, `do 'begin for n in 1..1500 loop execute ${create.replaceAll("'", "''")}; end loop; end'`);
  const slow = `p=$(pgrep -f 'postgres: [c]heckpointer'); for n in $(seq 28); do kill -STOP $p || break; sleep 3; kill -CONT $p; sleep 0.002; done`;
  await whileWriting(stage, 'a switchover', async () => {
    const [said] = await Promise.all([
      stage.must(standby, ['cfha', 'switchover', '--yes'], { timeoutMs: 400_000 }),
      shell(stage, primary, slow),
    ]);
    assert.match(said, /clients continue while the primary writes a checkpoint[^]*no data is lost/);
  });
  assert.equal(await countInLog(stage, primary, 'immediate shutdown'), crashes);
}

async function joinBeforeFencingEnds(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  await shell(stage, primary, `sed -i 's/print("Success: Rebooted")/time.sleep(35); &/' /usr/share/fence/fencing.py`);
  await expectNoLoss(stage, 'a slow fence device', async () => {
    await stage.testbed.power('off', standby);
    const isRestarted = () =>
      stage.on(standby, ['test', '-e', '/run/cfha-pacemaker-restarted']).then(
        ({ code }) => code === 0,
        () => false,
      );
    await waitUntil(`${standby} hears of its fencing`, isRestarted, 150);
    await untilHealthy(stage, 120);
  });
}

/** In mode sync the crash moves the primary, so the verdict must reach the other node. */
async function blameOnNextPrimary(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const define = (body: string) =>
    `create or replace function linger(n int) returns int immutable language plpgsql as 'begin ${body} return n; end';`;
  const table = 'create table slow as select generate_series(1, 10000) n; create index on slow (linger(n));';
  await sql(stage, primary, define('') + table + define('perform pg_sleep(600);'));
  await stage.must(primary, ['cfha', 'switchover', '--yes']);
  const findLingering = async (node: string) =>
    (
      await sql(
        stage,
        node,
        "select pid from pg_stat_activity where wait_event = 'PgSleep' and application_name ~ 'cfha'",
      )
    ).trim();
  const pid = await waitUntil('the statement', async () => (await findLingering(standby)) || undefined, 90);
  await stage.must(standby, ['kill', '-KILL', pid]);
  const isSkipped = async () => (await stage.on(primary, ['cfha', 'status'])).stdout.includes('TABLE_SKIPPED');
  await waitUntil('the warning', isSkipped, 120);
  assert.equal(await findLingering(primary), '');
}

export const crashCases: readonly RegionCase[] = [
  {
    name: 'a backend without memory stops neither Pacemaker nor the node',
    level: 'release',
    play: surviveLackOfMemory,
  },
  {
    name: 'a switchover on the standby waits for the slow checkpoint of the primary',
    level: 'full',
    play: switchOverFromStandby,
  },
  {
    name: 'a table whose statement has crashed the primary is not tried on the next one',
    level: 'full',
    ends: 'otherwise',
    play: blameOnNextPrimary,
  },
  {
    name: 'a node that joins before its fence device has confirmed the reboot returns by itself',
    level: 'full',
    ends: 'otherwise',
    play: joinBeforeFencingEnds,
  },
  {
    name: 'in mode async, an endless crash recovery ends in a failover, without a fast shutdown',
    level: 'full',
    mode: 'async',
    ends: 'otherwise',
    play: crashWithEndlessRecovery,
  },
];
