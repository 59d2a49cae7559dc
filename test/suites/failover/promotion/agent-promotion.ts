// The agent's promotions wait for nothing optional, and leave no WAL summarizer stuck.
import { appendFileSync, chmodSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProcess, isAlive } from '../../../../lib/host/processes/processes.ts';
import { endSlotSyncWorker } from '../../../../lib/postgres/recovery/promotion-obstacles.ts';
import { findChildByTitle, measureRestoreCommandMs } from '../../../../lib/postgres/server/children.ts';
import { endCluster, makeCluster, type Cluster, type ClusterSpec } from '../../../harness/agent/cluster.ts';
import { forget } from '../../../harness/agent/pacemaker.ts';
import { act, configure, killServer, monitor, transition, vip } from '../../../harness/agent/scenario.ts';
import { nodeFolder, stateFolder } from '../../../harness/agent/side.ts';
import { makeFolder, type World } from '../../../harness/backup/servers.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { becomesTrue, expect, waitUntil } from '../../../harness/waiting.ts';
import { formatPauseLine } from '../../../../lib/postgres/summarizer/pause-line.ts';

type Roles = readonly [primary: string, standby: string];

/** Plays on two archiving servers with summarize_wal; n1 is the primary. */
async function withRegion(world: World, spec: ClusterSpec, play: (region: Cluster) => Promise<void>): Promise<void> {
  makeFolder(world.archive);
  const parameters = { restore_command: `cp ${world.archive}/%f %p 2>/dev/null`, rejoin: 'rewind', ...spec.parameters };
  const region = await makeCluster(world.rig, join(world.root, 'r'), { ...spec, parameters });
  const settings = `summarize_wal = on\narchive_mode = on\narchive_command = 'cp %p ${world.archive}/%f'
allow_alter_system = off\nfull_page_writes = on\nlogging_collector = on\nlog_directory = '@node/log'`;
  try {
    await region.must(0, configure('n1', settings), configure('n2', settings));
    await region.replicates();
    await region.ask('n1', 'create table rows (n int)');
    await play(region);
  } finally {
    await endCluster(region);
  }
}

const readLogs = ({ side }: Cluster): string =>
  side.nodes
    .flatMap((node) => globSync(join(nodeFolder(side, node), 'log/*')))
    .map((file) => readFileSync(file, 'utf8'))
    .join('');

const holds = async (region: Cluster, node: string, condition: string): Promise<boolean> =>
  (await region.ask<{ holds: boolean }>(node, `select ${condition} as holds`))[0]?.holds === true;

const isSetTo = (value: string): string => `current_setting('summarize_wal') = '${value}'`;
const isFailing = "exists (select from pg_stat_activity where wait_event = 'WalSummarizerError')";

const monitorUntil = (region: Cluster, node: string, condition: string) =>
  waitUntil(`${node}: ${condition}`, () => region.does(monitor(node)).then(() => holds(region, node, condition)), 120);

async function writeSegments(region: Cluster, primary: string, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await region.ask(primary, 'insert into rows values (1) returning pg_switch_wal()');
  await region.ask(primary, 'checkpoint');
  await region.ask(primary, 'insert into rows values (1)');
}

/** Writes until both servers have removed all WAL that they have now, and their summarizers have resumed. */
async function outliveWal(region: Cluster, [primary, standby]: Roles): Promise<void> {
  const hasResumed = async (): Promise<boolean> => {
    await writeSegments(region, primary, 20);
    await region.does(monitor(primary), monitor(standby));
    await region.ask(standby, 'checkpoint');
    return (await holds(region, primary, isSetTo('on'))) && holds(region, standby, isSetTo('on'));
  };
  await waitUntil('both summarizers resume', hasResumed, 300);
  for (const node of [primary, standby]) await untilSummarized(region, primary, node);
}

async function untilSummarized(region: Cluster, primary: string, node: string): Promise<void> {
  const [end] = await region.ask<{ lsn: string }>(primary, 'select pg_current_wal_flush_lsn() as lsn');
  await writeSegments(region, primary, 1);
  await monitorUntil(region, node, `(select summarized_lsn >= '${end?.lsn ?? ''}' from pg_get_wal_summarizer_state())`);
}

async function changeRoles(region: Cluster, [primary, standby]: Roles, how: string): Promise<Roles> {
  await writeSegments(region, primary, 2);
  await region.must(8, monitor(primary));
  if (how === 'crash') await region.must(0, killServer(primary));
  await region.must(0, ...transition('demote', primary), ...transition('stop', primary));
  await region.must(0, ...transition('promote', standby), vip(standby));
  await region.must(8, monitor(standby));
  await region.must(0, ...transition('start', primary));
  await monitorUntil(region, primary, "exists (select from pg_stat_wal_receiver where status = 'streaming')");
  return [standby, primary];
}

const followsTimelines = `not current_setting('server_version_num')::int <@ '{[170000,170010], [180000,180004]}'::int4multirange`;

async function changeRolesOften(region: Cluster): Promise<void> {
  let roles: Roles = ['n1', 'n2'];
  for (const node of roles) await untilSummarized(region, 'n1', node);
  for (const how of ['crash', 'switch', 'switch', 'switch', 'crash', 'switch']) {
    roles = await changeRoles(region, roles, how);
    if (await holds(region, roles[0], followsTimelines))
      for (const node of roles) await untilSummarized(region, roles[0], node);
  }
  await outliveWal(region, roles);
  const complaint = /.*(?:ERROR: .*WAL|waiting for WAL summarization).*/.exec(readLogs(region));
  expect(complaint === null, `a server has logged: ${String(complaint)}`);
  for (const node of roles) {
    const text = readFileSync(join(region.data(node), 'postgresql.auto.conf'), 'utf8');
    expect(!text.includes('summarize_wal'), `${node} keeps a line: ${text}`);
  }
}

/** The summarizer cannot write its next file. */
async function breakSummarizer(region: Cluster, node: string): Promise<() => void> {
  const folder = join(region.data(node), 'pg_wal/summaries');
  chmodSync(folder, 0o500);
  await writeSegments(region, 'n1', 1);
  await waitUntil('the summarizer fails', () => holds(region, node, isFailing), 120);
  return () => chmodSync(folder, 0o700);
}

async function promoteWithStuckSummarizer(region: Cluster): Promise<void> {
  appendFileSync(join(region.data('n2'), 'postgresql.auto.conf'), "summarize_wal = 'on'\n");
  await breakSummarizer(region, 'n2');
  await region.must(0, killServer('n1'), ...transition('demote', 'n1'), act('stop', 'n1'));
  await region.must(0, ...transition('promote', 'n2'));
  expect(await holds(region, 'n2', 'not pg_is_in_recovery()'), 'n2 is not promoted');
  expect(!readLogs(region).includes('waiting for WAL summarization'), 'the promotion has waited');
}

async function pauseStuckSummarizer(region: Cluster): Promise<void> {
  const mend = await breakSummarizer(region, 'n2');
  await monitorUntil(region, 'n2', "not exists (select from pg_stat_activity where backend_type = 'walsummarizer')");
  await region.must(0, monitor('n2'), monitor('n2'));
  expect(await holds(region, 'n2', isSetTo('off')), 'the summarizer gets the same WAL again');
  expect(await holds(region, 'n1', isSetTo('on')), 'a healthy summarizer is paused');
  mend();
  await outliveWal(region, ['n1', 'n2']);
}

/** Without a primary, the standby spends nearly all its time in this command, and acts on no reload meanwhile. */
const slowArchive = {
  restore_command: 'echo %f | grep -q history || sleep 3; exit 1',
  start_opt: '-c wal_retrieve_retry_interval=1ms',
};

async function promoteDuringRestore(region: Cluster, meanwhile?: () => Promise<unknown>): Promise<void> {
  await region.must(0, killServer('n1'), ...transition('demote', 'n1'), act('stop', 'n1'));
  const measure = (): number => measureRestoreCommandMs({ pid: region.postmaster('n2') ?? NaN }) ?? 0;
  expect(await becomesTrue(() => measure() > 200 && measure() < 600, { seconds: 120, everyMs: 20 }), 'no command runs');
  await meanwhile?.();
  await region.must(0, act('promote', 'n2'));
  expect(await holds(region, 'n2', 'not pg_is_in_recovery()'), 'n2 is not promoted');
}

async function promoteStuckDuringRestore(region: Cluster): Promise<void> {
  await breakSummarizer(region, 'n2');
  await promoteDuringRestore(region);
}

/** As if a monitor had paused the summarizer just before the promotion. */
const promoteAfterMissedPause = (region: Cluster): Promise<void> =>
  promoteDuringRestore(region, () => {
    appendFileSync(join(region.data('n2'), 'postgresql.auto.conf'), formatPauseLine('timeline', undefined));
    return region.ask('n2', 'select pg_reload_conf()');
  });

/** No file overrides the command line, so this promotion does wait. */
async function quoteReason(region: Cluster): Promise<void> {
  await breakSummarizer(region, 'n2');
  await region.must(0, killServer('n1'), ...transition('demote', 'n1'), act('stop', 'n1'));
  await region.must(1, act('promote', 'n2', { env: { OCF_RESKEY_CRM_meta_timeout: '30000' } }));
  const reason = /\[RECOVERY_STALLED\].*/.exec(region.printed('n2'))?.[0] ?? region.printed('n2');
  expect(/still waiting for WAL summarization.*WalSummaryReady/.test(reason) && !reason.includes('syncing'), reason);
}

/**
 * The worker of 17.9 would block this promotion. Later ones end by themselves, so the agent's means is first tried
 * alone.
 */
async function promoteWithSilentSlotSync(region: Cluster): Promise<void> {
  const postmaster = findProcess(region.postmaster('n2') ?? NaN);
  const worker = await waitUntil(
    'the worker runs',
    () => Promise.resolve(postmaster && findChildByTitle('slotSync', postmaster)),
    120,
  );
  endSlotSyncWorker(postmaster);
  await waitUntil('the worker ends', () => Promise.resolve(!isAlive(worker)), 120);
  const asking = `select pid from pg_stat_activity
 where application_name = 'n2' and backend_type = 'client backend' and backend_start > '${new Date().toISOString()}'`;
  await waitUntil('the worker connects', async () => (await region.ask('n1', asking)).length > 0, 120);
  const pid = (await region.ask<{ pid: number }>('n1', asking))[0]?.pid ?? NaN;
  process.kill(pid, 'SIGSTOP');
  try {
    const waits = "exists (select from pg_stat_activity where wait_event ilike 'LibpqWalreceiverReceive')";
    await waitUntil('the worker waits for an answer', () => holds(region, 'n2', waits), 120);
    forget(region.side, 'n1');
    writeFileSync(join(stateFolder(region.side, 'n1'), 'online'), 'false\n');
    await region.must(0, ...transition('promote', 'n2'));
    expect(await holds(region, 'n2', 'not pg_is_in_recovery()'), 'n2 is not promoted');
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

const slotSync = {
  start_opt: '-c wal_level=logical -c sync_replication_slots=on -c hot_standby_feedback=on',
  replication_slot_name: 'slot',
  primary_conninfo_opt: 'dbname=postgres',
};

const define = (name: string, spec: ClusterSpec, play: (region: Cluster) => Promise<void>): Case<World> => ({
  level: 'full',
  name: `promotion: ${name}`,
  play: (world) => withRegion(world, spec, play),
});

export const agentPromotionCases: readonly Case<World>[] = [
  {
    ...define('six role changes of PostgreSQL 17 leave no summarizer stuck', { major: 17 }, changeRolesOften),
    level: 'release',
  },
  define('the summarizer of PostgreSQL 18 resumes after each role change', { major: 18 }, changeRolesOften),
  define('a stuck summarizer of the administrator delays nothing', { major: 17 }, promoteWithStuckSummarizer),
  {
    ...define(
      'the pause reaches a startup process that waits for restore_command',
      { major: 17, parameters: slowArchive },
      promoteStuckDuringRestore,
    ),
    level: 'release',
  },
  define(
    'a startup process that has missed the pause gets its summarizer back',
    { major: 18, parameters: slowArchive },
    promoteAfterMissedPause,
  ),
  define('a monitor pauses a stuck summarizer until its WAL is gone', { major: 18 }, pauseStuckSummarizer),
  define(
    'a stall is reported with the reason of the server',
    { major: 17, parameters: { start_opt: '-c summarize_wal=on' } },
    quoteReason,
  ),
  define(
    'a slot sync worker without an answer is ended',
    { major: 17, parameters: slotSync },
    promoteWithSilentSlotSync,
  ),
];
