// The agent makes a former primary with the production database a standby again, by a rewind or a clone. Bootstrap
// clones a bare node.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { callWith } from '../../../../lib/host/node-calls/call.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { discardFirstCloneCall, firstCloneCall, walLinkCall } from '../../../../lib/node/data/first-clone.ts';
import {
  addServer,
  asPostgres,
  failOver,
  makeFolder,
  readValue,
  startServer,
  untilReplayed,
} from '../../../harness/backup/servers.ts';
import { follow, promote, sql, stop, type Instance } from '../../../harness/postgres/instance.ts';
import { archiveCommits } from '../../../harness/production/backups.ts';
import type { WalPlace } from '../../../harness/production/combination.ts';
import { expectContent, readContent, unloggedRows } from '../../../harness/production/content.ts';
import {
  addLateTablespace,
  lateLocation,
  runScript,
  startProduction,
  workOneRound,
  type Production,
} from '../../../harness/production/database.ts';
import { expectOnlyChanges } from '../../../harness/production/guard.ts';
import { mountVolume, type ProductionCase, type Stage } from '../../../harness/production/stage.ts';
import { startStandbyNode, type Standby } from '../../../harness/production/standby.ts';
import { expect } from '../../../harness/waiting.ts';
import { expectStart, placeAgent, type Method, type Pair } from './pair.ts';

/** A role as bootstrap makes it, which may not measure a tablespace. */
const replicatorSql = `CREATE ROLE cloner LOGIN REPLICATION; GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean),
  pg_stat_file(text, boolean), pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO cloner`;

/**
 * Both have commits of their own. Only the new primary has the late tablespace, and only the former one the table lost.
 */
async function diverge(stage: Stage, wal?: WalPlace): Promise<Pair<Production> & { readonly primary: Standby }> {
  const former = await startProduction(stage, { with: ['tablespaces'], ...(wal === undefined ? {} : { wal }) });
  await sql(former, replicatorSql);
  const primary = await startStandbyNode(stage, former);
  await workOneRound(former);
  await archiveCommits(former);
  await untilReplayed(former, primary);
  expect(await promote(primary), 'the standby is not promoted');
  await workOneRound(former);
  await runScript(former, 'CREATE TABLE lost AS SELECT generate_series(1, 1000)');
  await stop(former, 'immediate');
  await addLateTablespace(primary);
  await workOneRound(primary);
  await sql(primary, 'checkpoint');
  return { former, primary };
}

async function expectSameContent(primary: Production, standby: Instance): Promise<void> {
  await workOneRound(primary);
  const content = await readContent(primary);
  await failOver(primary, standby);
  await expectContent(standby, content, [unloggedRows]);
}

function expectOnlyOwnVersion({ data }: Instance, more: readonly string[] = []): void {
  for (const oid of readdirSync(join(data, 'pg_tblspc'))) {
    const location = realpathSync(join(data, 'pg_tblspc', oid));
    const others = readdirSync(location).filter((name) => !/^PG_1[2-9]_/.test(name) && !more.includes(name));
    expect(
      !location.includes('/cfha-') && others.length === 0,
      `tablespace ${oid} is in ${location}, beside ${others.join()}`,
    );
  }
}

async function rejoin(stage: Stage, method: Method, wal?: WalPlace): Promise<void> {
  const pair = await diverge(stage, wal);
  const { former, primary } = pair;
  const walBefore = realpathSync(join(former.data, 'pg_wal'));
  // The way back of an update, which only this node has.
  const formerVersion = join(former.volumes, 'fast/cfha-former');
  asPostgres('mkdir', '-p', join(formerVersion, 'PG_11_1'));
  const agent = await placeAgent(stage, pair, { rejoin: method, repuser: 'cloner' });
  expectStart(await agent.start([former.folder]), 'succeeds');
  const walAfter = realpathSync(join(former.data, 'pg_wal'));
  expect(walAfter === walBefore, `the WAL has moved from ${walBefore} to ${walAfter}`);
  expect(existsSync(join(formerVersion, 'PG_11_1')), `${formerVersion} was removed`);
  expectOnlyOwnVersion(former, ['cfha-former']);
  await expectSameContent(primary, former);
}

async function failCloneOfLinkedDatabase(stage: Stage): Promise<void> {
  const pair = await diverge(stage);
  const oid = await runScript(pair.primary, "SELECT oid FROM pg_database WHERE datname = 'template1'");
  const [folder, moved] = [join(pair.primary.data, 'base', oid), join(pair.primary.folder, 'moved')];
  renameSync(folder, moved);
  symlinkSync(moved, folder);
  const agent = await placeAgent(stage, pair, { rejoin: 'clone', repuser: 'cloner' });
  expectStart(await agent.start([pair.former.folder]), 'fails', new RegExp(`the copy lacks ./base/${oid}`));
}

async function refuseCloneOverMount(stage: Stage): Promise<void> {
  const agent = await placeAgent(stage, await diverge(stage, 'mount'), { rejoin: 'clone' });
  expectStart(await agent.start([]), 'fails', /CLONE_IMPOSSIBLE.*pg_wal is a mount point/);
}

/**
 * Each obstacle is refused without a change. The last start also finds what a killed clone has left, which alone fills
 * the volume.
 */
async function cloneAfterObstacles(stage: Stage): Promise<void> {
  const pair = await diverge(stage);
  const { former, primary } = pair;
  const late = join(former.volumes, lateLocation);
  await runScript(
    primary,
    "CREATE TABLE wide TABLESPACE late AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)",
  );
  const agent = await placeAgent(stage, pair, { rejoin: 'clone', repuser: 'cloner' });
  execFileSync('chown', ['root', late]);
  expectStart(await agent.start([]), 'fails', /CLONE_IMPOSSIBLE.*install -d -o postgres/);
  mountVolume(stage.rig, late, '30m');
  expectStart(await agent.start([]), 'fails', /CLONE_IMPOSSIBLE.*bytes are needed in .*late comer/);
  execFileSync('mount', ['-o', 'remount,size=64m', late]);
  for (const path of [join(late, 'cfha-copying'), `${former.data}.cfpgsql-copying`]) makeFolder(path);
  writeFileSync(join(late, 'cfha-copying/part'), Buffer.alloc(50 * 2 ** 20));
  expectStart(await agent.start([former.folder]), 'succeeds');
  expectOnlyOwnVersion(former);
  await expectSameContent(primary, former);
}

/**
 * A server that is stopped gives its paths to the bare node. The first run ends before its rename, and the second one
 * repeats it.
 */
async function cloneBareNode(stage: Stage): Promise<void> {
  const { former, primary } = await diverge(stage, 'link');
  const wal = realpathSync(join(former.data, 'pg_wal'));
  for (const path of [
    wal,
    ...readdirSync(join(former.volumes, 'fast')).map((name) => join(former.volumes, 'fast', name)),
  ])
    rmSync(path, { recursive: true });
  makeFolder(wal);
  const node = addServer(stage);
  const copy = `${node.data}.cfha-new`;
  const [paths, as] = [
    { data: node.data, copy },
    { user: 'postgres', seconds: Infinity },
  ];
  const source = { bindir: stage.rig.programs, conninfo: `host=${primary.folder} user=cloner` };
  const run = async (): Promise<void> => {
    await callWith(localExec, discardFirstCloneCall, paths, as);
    rmSync(copy, { recursive: true, force: true });
    asPostgres('mkdir', '-m', '700', copy);
    const theirWal = await callWith(localExec, walLinkCall, { data: former.data }, as);
    await callWith(localExec, firstCloneCall, { ...paths, ...source, theirWal }, as);
  };
  await expectOnlyChanges(stage, [node.folder, former.volumes], () => run().then(run));
  renameSync(copy, node.data);
  expect(realpathSync(join(node.data, 'pg_wal')) === wal, 'the WAL is not on its volume');
  expect(!readdirSync(wal).some((name) => name.startsWith('cfha-')), `${wal} has files of the first run`);
  expectOnlyOwnVersion(node);
  follow(node, primary);
  await startServer(node);
  expect((await readValue(node, 'pg_is_in_recovery()')) === 'true', 'the copy is no standby');
  await expectSameContent(primary, node);
}

export const agentCases: readonly ProductionCase[] = [
  {
    name: 'rejoin: a clone fails if it would lack a linked database',
    level: 'release',
    play: failCloneOfLinkedDatabase,
  },
  {
    name: 'rewind: a former primary gets the full content, and keeps its volumes',
    level: 'default',
    play: (stage) => rejoin(stage, 'rewind'),
  },
  {
    name: 'rewind: a mount at pg_wal is no obstacle',
    versions: [15],
    play: (stage) => rejoin(stage, 'rewind', 'mount'),
  },
  {
    name: 'clone: a former primary gets the full content, and keeps its volumes',
    play: (stage) => rejoin(stage, 'clone'),
  },
  { name: 'clone: a mount at pg_wal is refused, and no file changes', versions: [15], play: refuseCloneOverMount },
  {
    name: 'clone: a tablespace without its directory or without room is refused until that is repaired',
    versions: [15],
    play: cloneAfterObstacles,
  },
  {
    name: 'clone: bootstrap gives a bare node the tablespaces and the WAL volume, also in a repeated run',
    play: cloneBareNode,
  },
];
