// The repair service that bootstrap installs, in a region of two nodes. The global database runs on the administrator's
// host.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { feedServiceFiles } from '../../../../meta/feed/service.ts';
import { editFeedFile } from '../../../harness/feed/command.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { sqlOn, stageOfRegion, type OwnRegion } from '../../../harness/region/several.ts';
import { expectBootstrap, openStage, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { withTestbed } from '../../../harness/suite/on-testbed.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { asApplication, extendRegionFile, untilPair } from './stage.ts';

type Scene = OwnRegion & Readonly<{ path: (name: string) => string }>;
type GlobalSql = (sql: string) => Promise<string>;

const feedKey = 'feed: { file: feed.yaml }\n';
const tableSql = 'create table vms (id bigint primary key, name text);';

function describeScene(stage: Stage): Scene {
  const { file, secret } = stage.region.passwords.cloudforms;
  const change = (text: string) =>
    `${extendRegionFile(text, file, false)}monitoring: { allow: [10.77.0.0/24] }\n${feedKey}`;
  const region = stageOfRegion(stage, 0, { name: 'r10', change, parameters: { rejoin: 'rewind,clone' } });
  const path = (name: string): string => join(stage.region.folder, name);
  const global = { host: adminAddress, user: 'postgres', database: 'postgres' };
  const regions = [{ number: 10, host: region.vip, user: 'cloudforms' }];
  writeFileSync(path('feed.pgpass'), `*:*:*:*:${secret}\n`, { mode: 0o600 });
  writeFileSync(path('feed.yaml'), JSON.stringify({ passfile: 'feed.pgpass', global, regions }));
  return { ...region, path };
}

async function withGlobalDatabase(scene: Scene, work: (sql: GlobalSql) => Promise<void>): Promise<void> {
  const programs = await ensureInstallation(15, say);
  const folder = mkdtempSync('/var/tmp/cfha-global-');
  chmodSync(folder, 0o777);
  const data = join(folder, 'data');
  const run = (program: string, args: readonly string[], input = '') =>
    scene.must('admin', ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', join(programs, program), ...args], {
      input,
    });
  const sql: GlobalSql = async (text) =>
    (await run('psql', ['-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', data], text)).trim();
  await run('initdb', ['--no-sync', '--encoding=UTF8', '--locale=C', data]);
  writeFileSync(join(data, 'pg_hba.conf'), 'local all all trust\nhost all all samenet scram-sha-256\n');
  await run('pg_ctl', ['start', '-D', data, '-l', join(folder, 'log'), '-o', `-h ${adminAddress} -k ${data}`]);
  try {
    await sql(`alter role postgres password $p$${scene.region.passwords.cloudforms.secret}$p$; ${tableSql}`);
    await work(sql);
  } finally {
    await run('pg_ctl', ['stop', '-D', data, '-m', 'immediate']);
    rmSync(folder, { recursive: true });
  }
}

const feedArgv = ({ cfha, path }: Scene, command: string) => [cfha, 'feed', command, path('feed.yaml')];

/** Repeats a command until its output matches. `call`: the host, then the command. */
async function untilPrinted(scene: Scene, [host = '', ...argv]: readonly string[], text: RegExp): Promise<void> {
  const find = async () =>
    text.exec((await scene.on(host, ['sh', '-c', 'sleep 2; exec "$@"', 'slowly', ...argv])).stdout)?.[0];
  say(await waitUntil(`${argv.join(' ')} prints ${text.source}`, find, 300));
}

const untilFeedStatus = (scene: Scene, text: RegExp) =>
  untilPrinted(scene, ['admin', ...feedArgv(scene, 'status')], text);

async function losePrimaryUnderWrites(scene: Scene, sql: GlobalSql): Promise<void> {
  const former = await untilPair(scene);
  const script = scene.path('write.sql');
  writeFileSync(script, "insert into vms values (nextval('ids'), pg_postmaster_start_time());\n");
  const pgbench = asApplication(scene, scene, ['pgbench', '-n', '-R20', '-T3', '-f', script]);
  const writer = scene.on('admin', ['sh', '-c', 'while [ -e "$0" ]; do "$@" || sleep 1; done', script, ...pgbench], {
    timeoutMs: 1_800_000,
  });
  const untilRowsOf = (servers: number) =>
    waitUntil(
      `rows of ${servers} primaries`,
      async () => Number(await sql('select count(distinct name) from vms, pg_sleep(1)')) === servers,
      600,
    );
  try {
    await untilRowsOf(1);
    await scene.testbed.power('off', former);
    await untilRowsOf(2);
    await untilFeedStatus(scene, /region 10: streaming/);
  } finally {
    rmSync(script);
    await writer;
  }
  say(await scene.must('admin', feedArgv(scene, 'verify')));
  const digest = "select count(*), md5(string_agg(vms::text, '' order by id)) from vms";
  const written = await sqlOn(scene, scene.otherThan(former), digest);
  await waitUntil(`the global database has ${written}`, async () => (await sql(digest)) === written, 60);
  say(await scene.must(scene.otherThan(former), ['journalctl', '-u', 'cfha-feed']));
  await untilPair(scene);
  await untilFeedStatus(scene, /automatic, by one of 2 services/);
}

async function reportDeadAndHungService(scene: Scene): Promise<void> {
  await scene.must('db1', ['systemctl', 'stop', 'cfha-feed']);
  await scene.must('db2', ['systemctl', 'kill', '--signal=STOP', 'cfha-feed']);
  await untilFeedStatus(scene, /repair: +no repair service works/);
  await untilPrinted(
    scene,
    ['admin', scene.cfha, 'verify', scene.region.path, '--static'],
    /FAIL FEED_REPAIR_STOPPED .*db1 does not run[^]*db2 hangs/,
  );
  await untilPrinted(scene, ['db1', 'cfha', 'status'], /service on db1 does not run[^]*service on db2 hangs/);
  await untilPrinted(scene, ['db2', 'cfha', 'check', 'warnings'], /WARNING.*service on db1 does not run/);
  await untilMetric(scene, 'db1', /^cfha_feed_repair_running 0/m);
}

const untilMetric = (scene: Scene, node: string, text: RegExp) =>
  untilPrinted(scene, ['admin', 'curl', '--silent', '--noproxy', '*', `http://${node}:8008/metrics`], text);

/** On the nodes of a global database, the service needs peer authentication inside its sandbox. */
async function logInAtSocket(scene: Scene): Promise<void> {
  editFeedFile({ file: scene.path('feed.yaml') }, { global: { host: '/var/run/postgresql', user: 'postgres' } });
  await expectBootstrap(scene, 0);
  for (const node of scene.nodes)
    await untilMetric(scene, node, /^cfha_feed_repair_running 1[^]*^cfha_feed_repair_failing 0/m);
}

async function removeKey(scene: Scene): Promise<void> {
  await expectBootstrap(withRegionFile(scene, 'without-feed.yaml', scene.region.text.replace(feedKey, '')), 0);
  for (const node of scene.nodes) {
    const { stdout } = await scene.on(node, [
      'ls',
      '/etc/systemd/system/cfha-feed.service',
      ...Object.values(feedServiceFiles),
    ]);
    expect(stdout === '', `${node} still has ${stdout}`);
  }
}

export const serviceCase: Case<undefined> = {
  name: 'the repair service of bootstrap continues a feed of version 15 after a power loss, is watched, and goes with its key',
  level: 'full',
  play: (_, { name = 'feed', keep }) =>
    withTestbed({ name: `${name}-svc`, keep }, async (testbed) => {
      const scene = describeScene(await openStage(testbed.name, say));
      await withGlobalDatabase(scene, async (sql) => {
        await expectBootstrap(scene, 0);
        const tables = `grant pg_monitor to cloudforms; set role cloudforms; ${tableSql} create sequence ids start 10000000000001`;
        await sqlOn(scene, await untilPair(scene), tables);
        await scene.must('admin', [...feedArgv(scene, 'init'), '--yes']);
        await losePrimaryUnderWrites(scene, sql);
        await reportDeadAndHungService(scene);
        await logInAtSocket(scene);
        await removeKey(scene);
      });
    }),
};
