// Storage that hangs: when the primary is replaced, when it is not, and what the status says meanwhile.
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { waitForPower } from '../../../harness/region/until.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { expectNoLoss, whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect, untilFits } from '../../../harness/waiting.ts';

type Scene = Readonly<{ stage: Stage; primary: string; standby: string }>;

/** The length of a fault that must not cause a failover: well beyond the limit of 30 s. */
const beyondLimitMs = 45_000;

const guardSessionsSql = "select count(*) from pg_stat_activity where application_name = 'cfha storage guard'";

const diskOf = ({ testbed }: Stage, node: string) => dataDiskOf(testbed, node);

const countFencings = ({ testbed }: Stage): number =>
  testbed.fenceLog().filter(({ operation }) => operation === 'PowerOffVM_Task').length;

/** Returns the output and the exit code of a command of cfha, which must end by itself. */
async function ask(stage: Stage, node: string, ...args: readonly string[]): Promise<string> {
  const answer = await Promise.race([
    stage.on(node, ['cfha', ...args]),
    setTimeout(120_000, undefined, { ref: false }),
  ]);
  expect(answer !== undefined, `cfha ${args.join(' ')} hangs on ${node}`);
  return `${answer.stdout}${answer.stderr}exit ${answer.code}`;
}

async function untilStatus(stage: Stage, node: string, pattern: RegExp): Promise<void> {
  const start = performance.now();
  const text = await untilFits(
    `${String(pattern)} on ${node}`,
    () => ask(stage, node, 'status'),
    (one) => pattern.test(one),
  );
  const lines = text.split('\n').filter((line) => /^(Writable|To do)|storage/.test(line));
  stage.say(
    `     ${node} after ${((performance.now() - start) / 1000).toFixed(1)} s: ${lines.join(' | ').replaceAll(/ +/g, ' ')}`,
  );
}

const untilAllSay = (stage: Stage, pattern: RegExp) =>
  Promise.all(stage.nodes.map((node) => untilStatus(stage, node, pattern)));

async function untilAnswer({ stage }: Scene, [node, text]: readonly [string, string], wanted: string): Promise<void> {
  await untilFits(
    text,
    () => sql(stage, node, text),
    (answer) => answer.trim() === wanted,
  );
}

async function expectReplacement(scene: Scene, hang: () => Promise<unknown>): Promise<void> {
  const { stage, standby } = scene;
  const before = countFencings(stage);
  await expectNoLoss(stage, 'the failover', async () => {
    await hang();
    expect(
      await becomesTrue(() => countFencings(stage) > before, { seconds: 240, everyMs: 1000 }),
      'no node is fenced',
    );
    await untilAnswer(scene, [standby, 'select pg_is_in_recovery()'], 'f');
  });
  await shell(stage, standby, `journalctl -u cfha-watcher | grep 'makes no progress.*fencing ${scene.primary}'`);
  await waitForPower(stage);
  await untilHealthy(stage, 400);
  expect(countFencings(stage) === before + 1, 'more than one fencing');
}

async function freezePrimary(scene: Scene): Promise<void> {
  const { stage, primary } = scene;
  await expectReplacement(scene, async () => {
    await diskOf(stage, primary).freeze();
    await untilAllSay(stage, new RegExp(`^Writable: +no: the storage of ${primary} hangs[^]*exit 4$`, 'm'));
  });
}

/** As if the system disk hung too: no process of cfha on the primary does anything. */
async function freezeSilentPrimary(scene: Scene): Promise<void> {
  const { stage, primary, standby } = scene;
  await untilAnswer(scene, [primary, guardSessionsSql], '1');
  await expectReplacement(scene, async () => {
    await shell(stage, primary, 'systemctl kill --signal=STOP cfha-watcher');
    await diskOf(stage, primary).freeze();
    await untilStatus(stage, standby, /^Writable: +no: /m);
  });
}

async function hangBoth({ stage, primary, standby }: Scene): Promise<void> {
  const directory = dirname(stage.paths.data);
  const disks = [standby, primary].map((node) => diskOf(stage, node));
  await Promise.all(disks.map((disk) => disk.freeze().then(() => disk.blockPaths(directory))));
  const beyondMonitorTimeout = sleep(80_000);
  try {
    await untilAllSay(stage, /^Writable: +no: the storage[^]*To do: +repair .* no current standby/m);
    expect(
      /^WRITABLE CRITICAL[^]*exit 2$/.test(await ask(stage, primary, 'check', 'writable')),
      'the check is not critical',
    );
    expect(/storage of this node hangs[^]*exit 1$/.test(await ask(stage, primary, 'explain')), 'explain names no hang');
    await beyondMonitorTimeout;
  } finally {
    for (const disk of disks) {
      await disk.unblockPaths(directory);
      await disk.thaw();
      await sleep(10_000); // the standby's storage returns first
    }
  }
}

async function slowDownPrimary({ stage, primary }: Scene): Promise<void> {
  const disk = diskOf(stage, primary);
  for (const end = performance.now() + beyondLimitMs; performance.now() < end;) {
    await disk.freeze();
    await sleep(12_000).finally(disk.thaw);
  }
}

async function configure(stage: Stage, node: string, change: string): Promise<void> {
  await sql(stage, node, `alter system ${change}`);
  await sql(stage, node, 'select pg_reload_conf()');
}

async function delayCommits({ stage, primary, standby }: Scene): Promise<void> {
  await configure(stage, primary, 'set wal_sender_timeout = 0');
  const receiver = (await sql(stage, standby, 'select pid from pg_stat_wal_receiver')).trim();
  await shell(stage, standby, `kill -STOP ${receiver}`);
  try {
    await Promise.all([untilAllSay(stage, /^Writable: +reads only.*SyncRep/m), sleep(beyondLimitMs)]);
    const count = () =>
      sql(
        stage,
        primary,
        "select count(*) from pg_stat_activity where application_name = 'cfha test commit' and wait_event = 'SyncRep'",
      );
    const before = await count();
    await untilAllSay(stage, /^Writable: +reads only/m);
    expect((await count()) === before, 'test commits pile up');
  } finally {
    await shell(stage, standby, `kill -CONT ${receiver}`);
    await configure(stage, primary, 'reset wal_sender_timeout');
  }
}

async function whileFrozen(stage: Stage, node: string, work: () => Promise<unknown>): Promise<void> {
  await diskOf(stage, node).freeze();
  await work().finally(diskOf(stage, node).thaw);
}

async function freezeDuringPause({ stage, primary, standby }: Scene): Promise<void> {
  await shell(stage, primary, 'cfha pause --for 30m --why test --yes');
  await untilAnswer({ stage, primary, standby }, [primary, guardSessionsSql], '0');
  await whileFrozen(stage, primary, () =>
    Promise.all([untilAllSay(stage, /^To do: +repair .* paused/m), sleep(beyondLimitMs)]),
  );
  await untilStatus(stage, standby, /^Writable: +yes/m);
  await shell(stage, primary, 'cfha resume --yes');
}

function freezeStandby({ stage, primary, standby }: Scene): Promise<void> {
  return whileFrozen(stage, standby, async () => {
    await untilAllSay(stage, new RegExp(`the storage of ${standby} hangs[^]*To do: +repair the disk`));
    await untilStatus(stage, primary, /^Writable: +yes/m);
  });
}

async function freezeUndroppedStandby({ stage, primary, standby }: Scene): Promise<void> {
  await configure(stage, primary, 'set wal_sender_timeout = 0');
  const before = countFencings(stage);
  await expectNoLoss(stage, 'the fencing', async () => {
    await diskOf(stage, standby).freeze();
    await untilFits(
      'a fencing',
      () => countFencings(stage),
      (count) => count > before,
    );
    await untilStatus(stage, primary, /^Writable: +yes/m);
  });
  await configure(stage, primary, 'reset wal_sender_timeout');
  await waitForPower(stage);
  expect((await untilHealthy(stage, 400)).promoted.includes(primary), 'the primary has changed');
}

async function freezeFarAhead({ stage, primary, standby }: Scene): Promise<void> {
  await untilAnswer({ stage, primary, standby }, [primary, guardSessionsSql], '1');
  await configure(stage, standby, 'set wal_receiver_timeout = 0');
  const sender = (
    await sql(stage, primary, `select pid from pg_stat_replication where application_name = '${standby}'`)
  ).trim();
  await shell(stage, primary, `kill -STOP ${sender}`);
  await sql(stage, primary, "select pg_logical_emit_message(true, 'test', repeat('x', 20000000))");
  await whileFrozen(stage, primary, () =>
    Promise.all([untilStatus(stage, standby, /^To do: +repair .* latest WAL/m), sleep(beyondLimitMs)]),
  );
  await shell(stage, primary, `kill -CONT ${sender}`);
  await configure(stage, standby, 'reset wal_receiver_timeout');
}

const withoutFailover = (fault: (scene: Scene) => Promise<void>) => async (scene: Scene) => {
  const before = countFencings(scene.stage);
  await whileUndisturbed(scene.stage, 'the fault', () => fault(scene));
  expect(countFencings(scene.stage) === before, 'a node was fenced');
};

async function refuseClients({ stage, primary, standby }: Scene): Promise<void> {
  // Tables that other cases have left in the database postgres would count as an application that can write.
  const left = await sql(
    stage,
    primary,
    "select string_agg(tablename, ',') from pg_tables where schemaname = 'public'",
  );
  if (left.trim() !== '') await sql(stage, primary, `drop table ${left.trim()} cascade`);
  await sql(stage, primary, 'alter database vmdb_production set default_transaction_read_only = on');
  await untilAllSay(stage, /^Writable: +reads only[^]*To do: +alter database/m);
  await sql(stage, primary, 'alter database vmdb_production reset default_transaction_read_only');
  await sql(stage, primary, 'alter role replicator nologin');
  await untilStatus(stage, standby, /^Writable: +unknown[^]*exit 3$/m);
  expect((await ask(stage, standby, 'check', 'writable')).startsWith('WRITABLE UNKNOWN'), 'the check claims to know');
  await sql(stage, primary, 'alter role replicator login');
  await untilAllSay(stage, /^Writable: +yes/m);
}

const plays: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  'a primary with a frozen disk is replaced': freezePrimary,
  'a frozen primary that cannot report it is replaced': freezeSilentPrimary,
  'no failover if reads and writes hang on both nodes': withoutFailover(hangBoth),
  'no failover for a slow disk': withoutFailover(slowDownPrimary),
  'no failover for commits that wait for the standby': withoutFailover(delayCommits),
  'no failover during a pause': withoutFailover(freezeDuringPause),
  'a standby with a frozen disk is named, and commits continue': withoutFailover(freezeStandby),
  'a status without a test commit does not say yes': refuseClients,
  'a frozen standby that PostgreSQL never drops is fenced': freezeUndroppedStandby,
  'async: no failover to a standby that lacks much WAL': withoutFailover(freezeFarAhead),
};

export const hungStorageCases: readonly RegionCase[] = Object.entries(plays).map(([name, play]) => ({
  name: `hung storage: ${name}`,
  level: name === 'a primary with a frozen disk is replaced' ? 'release' : 'full',
  mode: name.startsWith('async') ? 'async' : 'sync',
  from: 'on-data-disks',
  ends: 'as it began',
  play: async (stage) => {
    const [primary = ''] = (await untilHealthy(stage, 120)).promoted;
    const readReports = async () => (await stage.on(primary, ['attrd_updater', '-QAn', 'cfha-storage'])).stdout;
    await untilFits('all guards report', readReports, (text) => text.match(/"works,/g)?.length === stage.nodes.length);
    await untilAllSay(stage, /^Writable: +yes/m);
    await play({ stage, primary, standby: stage.otherThan(primary) });
  },
}));
