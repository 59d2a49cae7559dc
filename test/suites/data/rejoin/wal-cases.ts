// The WAL of a former primary: what a rewind needs, what is not archived yet, and what is lost.
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  asPostgres,
  makeFolder,
  readValue,
  startPrimary,
  startStandby,
  untilReplayed,
} from '../../../harness/backup/servers.ts';
import { must, promote, sql, stop, type Instance } from '../../../harness/postgres/instance.ts';
import { archiveCommits } from '../../../harness/production/backups.ts';
import { mountVolume, type ProductionCase, type Stage } from '../../../harness/production/stage.ts';
import { expect } from '../../../harness/waiting.ts';
import { expectStart, placeAgent, type Agent, type Method, type Pair } from './pair.ts';

/** A checkpoint keeps only two segments. */
const shortMemory = 'wal_keep_size = 2MB\nmax_wal_size = 1GB\ncheckpoint_timeout = 1h\nwal_recycle = off';

async function writeSegments(server: Instance, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await sql(server, 'insert into rows values (1); select pg_switch_wal()');
}

async function startPair(stage: Stage, settings = ''): Promise<Pair> {
  const former = await startPrimary(stage, settings);
  return { former, primary: await startStandby(stage, former) };
}

async function promoteStandby({ former, primary }: Pair): Promise<void> {
  await untilReplayed(former, primary);
  expect(await promote(primary), 'the standby is not promoted');
}

async function expectSameRows({ former, primary }: Pair): Promise<void> {
  await sql(primary, 'insert into rows values (100)');
  await untilReplayed(primary, former);
  const sums = await Promise.all([former, primary].map((server) => readValue(server, 'select sum(n) from rows')));
  expect(sums[0] === sums[1], `the sums of the rows are ${sums.join(' and ')}`);
}

function readLostTransactions({ tmpdir }: Agent): { complete: boolean; transactions: readonly unknown[] } {
  const [name = ''] = readdirSync(join(tmpdir, 'kept'));
  return JSON.parse(readFileSync(join(tmpdir, 'kept', name, 'record.json'), 'utf8')) as ReturnType<
    typeof readLostTransactions
  >;
}

/**
 * After a crash, the former primary has all WAL, and needs no archive. A clean shutdown removes WAL from before and
 * after the fork.
 */
async function rewindBusyPrimary(stage: Stage, end: 'immediate' | 'fast'): Promise<void> {
  const pair = await startPair(stage);
  const { former } = pair;
  await sql(former, 'checkpoint');
  // The configuration is outside the data directory, as on Debian.
  const config = join(former.folder, 'postgresql.conf');
  appendFileSync(join(former.data, 'postgresql.conf'), `${shortMemory}\n`);
  await sql(former, 'select pg_reload_conf()');
  await writeSegments(former, 12);
  await promoteStandby(pair);
  await writeSegments(former, 6);
  await archiveCommits(former);
  await stop(former, end);
  renameSync(join(former.data, 'postgresql.conf'), config);
  appendFileSync(
    config,
    `hba_file = '${former.data}/pg_hba.conf'\nident_file = '${former.data}/pg_ident.conf'\ndata_directory = '${former.data}'\n`,
  );
  const agent = await placeAgent(stage, pair, {
    rejoin: 'rewind',
    config,
    ...(end === 'immediate' ? { restore_command: '' } : {}),
  });
  const started = await agent.start([former.folder]);
  expectStart(started, 'succeeds');
  expectStart(started, 'succeeds', /INFO: \[WAL_PRESERVED\] .*: 6, listed in/);
  const { complete, transactions } = readLostTransactions(agent);
  expect(complete && transactions.length === 6, `${transactions.length} lost transactions are listed`);
  await expectSameRows(pair);
}

async function reportIncompleteList(stage: Stage): Promise<void> {
  const pair = await startPair(stage);
  await promoteStandby(pair);
  await sql(pair.former, "alter system set wal_keep_size = '2MB'");
  await sql(pair.former, 'select pg_reload_conf()');
  await writeSegments(pair.former, 8);
  await archiveCommits(pair.former);
  await stop(pair.former, 'fast');
  const agent = await placeAgent(stage, pair, { rejoin: 'clone' });
  expectStart(await agent.start([pair.former.folder]), 'succeeds', /REJOIN_NOTE.*does not list all lost transactions/);
  expect(!readLostTransactions(agent).complete, 'the list counts as complete');
}

type Outage = Pair & Readonly<{ names: readonly string[]; repair: () => void }>;

/** The former primary could not archive for some checkpoints. The new primary does not archive these segments. */
async function failOverInOutage(stage: Stage, diverges: boolean): Promise<Outage> {
  const broken = join(stage.root, 'broken');
  const command = `archive_command = 'test ! -e ${broken} && test ! -e ${stage.archive}/%f && cp "%p" ${stage.archive}/%f'`;
  const pair = await startPair(stage, command);
  const { former, primary } = pair;
  await archiveCommits(former);
  writeFileSync(broken, '');
  await writeSegments(former, 5);
  await sql(former, 'checkpoint');
  await untilReplayed(former, primary);
  const marks = readdirSync(join(former.data, 'pg_wal/archive_status'));
  const names = marks.flatMap((mark) => /^(.*)\.ready$/.exec(mark)?.[1] ?? []);
  if (!diverges) await stop(former, 'immediate');
  await sql(primary, "alter system set archive_command = 'true'");
  await sql(primary, 'select pg_reload_conf()');
  expect(await promote(primary), 'the standby is not promoted');
  if (diverges) await writeSegments(former, 1);
  await stop(former, 'immediate');
  expect(names.length === 5, `unarchived: ${names.join()}`);
  return { ...pair, names, repair: () => rmSync(broken) };
}

function expectArchived({ archive }: Stage, { names, primary }: Outage): void {
  const wal = join(primary.data, 'pg_wal');
  const lacking = names.filter(
    (name) =>
      !existsSync(join(archive, name)) || !readFileSync(join(archive, name)).equals(readFileSync(join(wal, name))),
  );
  expect(lacking.length === 0, `the archive lacks ${lacking.join()}`);
}

/** The archive has one of the segments already, which its command refuses. */
async function archiveAtRejoin(stage: Stage, method: Method | 'neither'): Promise<void> {
  const outage = await failOverInOutage(stage, method !== 'neither');
  outage.repair();
  asPostgres('cp', join(outage.former.data, 'pg_wal', outage.names[1] ?? ''), stage.archive);
  const agent = await placeAgent(stage, outage, { rejoin: method === 'neither' ? 'rewind' : method });
  expectStart(await agent.start([outage.former.folder]), 'succeeds');
  expectArchived(stage, outage);
  await expectSameRows(outage);
}

async function keepDuringOutage(stage: Stage): Promise<void> {
  const outage = await failOverInOutage(stage, true);
  const tmpdir = join(outage.former.folder, 'small');
  mountVolume(stage.rig, tmpdir, '18m');
  const agent = await placeAgent(stage, outage, { rejoin: 'rewind', tmpdir });
  expectStart(await agent.start([outage.former.folder]), 'fails', /5 WAL files are not archived .*bytes are needed/);
  mountVolume(stage.rig, tmpdir);
  expectStart(await agent.start([outage.former.folder]), 'succeeds', /REJOIN_NOTE.*5 WAL files wait in/);
  await expectSameRows(outage);
  outage.repair();
  asPostgres('sh', join(tmpdir, 'unarchived/archive.sh'));
  expectArchived(stage, outage);
  expect(readdirSync(join(tmpdir, 'unarchived/archive_status')).length === 0, 'the queue is not empty');
}

/**
 * The WAL creates a tablespace to which the data have no link, and has more prepared transactions than the files allow.
 */
async function recoverUnusualWal(stage: Stage): Promise<void> {
  const pair = await startPair(stage, 'max_prepared_transactions = 3');
  const { former } = pair;
  await promoteStandby(pair);
  const location = join(former.folder, 'brief');
  makeFolder(location);
  await sql(former, `create tablespace brief location '${location}'`);
  await sql(former, 'drop tablespace brief');
  await sql(former, "begin; insert into rows values (7); prepare transaction 'open'");
  await stop(former, 'immediate');
  appendFileSync(join(former.data, 'postgresql.auto.conf'), 'max_prepared_transactions = 0\nshared_buffers = 4TB\n');
  const limits = async (): Promise<string> =>
    (await must(stage.rig, ['pg_controldata', former.data]))
      .split('\n')
      .filter((line) => line.includes(' setting:'))
      .join();
  const before = await limits();
  // The dry run refuses the rewind, so that the recovered data remain.
  writeFileSync(join(former.data, 'of-root'), '');
  const agent = await placeAgent(stage, pair, { rejoin: 'rewind' });
  expectStart(await agent.start([former.folder]), 'fails', /^(?![^]*not confined)[^]*cannot write to .*of-root/);
  expect((await limits()) === before, `the recovery has changed pg_control: ${await limits()}`);
}

export const walCases: readonly ProductionCase[] = [
  {
    name: 'rewind: the crash recovery keeps the WAL that the rewind needs',
    play: (stage) => rewindBusyPrimary(stage, 'immediate'),
  },
  {
    name: 'rewind: WAL that a checkpoint has removed comes from the archive',
    play: (stage) => rewindBusyPrimary(stage, 'fast'),
  },
  {
    name: 'rewind: the confined crash recovery takes its settings and tablespaces from the data',
    play: recoverUnusualWal,
  },
  { name: 'rewind: unarchived WAL is archived first', play: (stage) => archiveAtRejoin(stage, 'rewind') },
  {
    name: 'rewind: unarchived WAL is kept while the archive fails, or else nothing is rewound',
    versions: [15],
    play: keepDuringOutage,
  },
  {
    name: 'rewind: a former primary that needs none archives its WAL too',
    versions: [15],
    play: (stage) => archiveAtRejoin(stage, 'neither'),
  },
  { name: 'clone: unarchived WAL is archived first', versions: [15], play: (stage) => archiveAtRejoin(stage, 'clone') },
  {
    name: 'clone: the list of lost transactions says that it is incomplete',
    versions: [15],
    play: reportIncompleteList,
  },
];
