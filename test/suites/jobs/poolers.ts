// Planned stops of the primary behind PgBouncer, which runs on the administrator's host.
import type { ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyRegionFile, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { locateCa, withTls } from '../../harness/region/kinds/tls.ts';
import { sqlOn } from '../../harness/region/several.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { bin, shell } from '../../harness/region/words.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { adminAddress } from '../../harness/testbed/layout.ts';
import { killProcessGroup } from '../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

const conninfo = `host=${adminAddress} port=6432 user=cloudforms`;
const startPooler =
  'mount -t tmpfs none /etc/pgbouncer; install -o postgres "$0" "$@" /etc/pgbouncer; mount -t tmpfs none /tmp; exec pgbouncer -u postgres /etc/pgbouncer/pgbouncer.ini';
const gapsSql = `select string_agg(round(extract(epoch from gap), 1)::text, ' ') from (select at - lag(at) over (order by at) as gap from writes) all_gaps where gap > '1 s'`;

async function switchBehindPooler(stage: Stage, start: (argv: readonly string[]) => ChildProcess): Promise<void> {
  const file = (name: string, text: string): string => {
    writeFileSync(join(stage.region.folder, name), text, { mode: 0o600 });
    return join(stage.region.folder, name);
  };
  const { secret } = stage.region.passwords.cloudforms;
  const clientOf = (database: string, program: string, ...options: readonly string[]) => [
    'env',
    `PGDATABASE=${database}`,
    `PGPASSFILE=${file('pgpass', `*:*:*:*:${secret}`)}`,
    `${bin}/${program}`,
    ...options,
    conninfo,
  ];
  const client = (program: string, ...options: readonly string[]) => clientOf('vmdb_production', program, ...options);
  const sql = async (text: string) => sqlOn(stage, await untilPrimary(stage), text);
  const configuration = await stage.must('admin', [stage.cfha, 'lb', 'pgbouncer', stage.region.path]);
  const makeCertificate = /^; (openssl .*)/m.exec(configuration)?.[1] ?? 'false';
  await stage.must('admin', ['env', '-C', stage.region.folder, 'sh', '-c', makeCertificate]);
  start([
    'sh',
    '-c',
    startPooler,
    file('userlist.txt', `"cloudforms" "${secret}"\n"cfha" "${secret}"\n`),
    file('pgbouncer.ini', configuration),
    locateCa(stage),
    join(stage.region.folder, 'pgbouncer.crt'),
    join(stage.region.folder, 'pgbouncer.key'),
  ]);
  await sql('set role cloudforms; create table writes (client int, at timestamptz default clock_timestamp())');
  await waitUntil('PgBouncer answers', () => stage.must('admin', client('psql', '-c', 'select')), 60);
  start(
    client(
      'pgbench',
      '-n',
      '-c8',
      '-T9000',
      '-f',
      file('write.sql', 'begin;\ninsert into writes values (:client_id);\ncommit;\n\\sleep 100 ms\n'),
    ),
  );
  await stage.must('admin', clientOf('shop', 'psql', '-c', 'select'));
  const read = file('read.sql', 'begin;\nselect pg_sleep(0.3);\ncommit;\n');
  const second = start(clientOf('shop', 'pgbench', '-n', '-c2', '-T9000', '-f', read));
  // pgbench ends a client at its first error.
  const untilAllWrite = () =>
    waitUntil(
      'all 8 clients write',
      async () => (await sql("select count(distinct client) from writes where at > now() - interval '1 s'")) === '8',
      60,
    );
  await untilAllWrite();
  for (let n = 0; n < 10; n++) {
    const output = await stage.must(await untilPrimary(stage), ['cfha', 'switchover', '--yes']);
    expect(/writes a checkpoint[^]*pause the poolers/.test(output), output);
    await untilAllWrite();
  }
  stage.say(`     10 switchovers, no failed transaction; seconds without a commit: ${await sql(gapsSql)} (goal 3)`);
  for (const command of ['restart', 'standby']) {
    const node = await untilPrimary(stage);
    const output = await stage.must(node, ['cfha', command, node, '--yes']);
    expect(/only wait, and stay connected[^]*pause the poolers[^]*resume the poolers/.test(output), output);
    if (command === 'standby') await stage.must(node, ['cfha', 'unstandby', node, '--yes']);
    await untilAllWrite();
  }
  const standby = await untilPrimary(stage).then((primary) => stage.nodes.find((node) => node !== primary) ?? '');
  const ofStandby = await stage.must(standby, ['cfha', 'restart', standby, '--yes']);
  expect(!ofStandby.includes('pooler'), ofStandby);
  expect(second.exitCode === null, 'the clients of the second database have seen an error');
  await expectSessionPoolNamed(stage, (text) =>
    stage.must('admin', clientOf('pgbouncer', 'psql', '-c', text).with(-1, `${conninfo} user=cfha`)),
  );
  start(client('psql', '-c', 'select pg_sleep(900)'));
  await waitUntil(
    'a long query runs',
    async () => (await sql("select 1 from pg_stat_activity where query = 'select pg_sleep(900)'")) === '1',
    60,
  );
  const primary = await untilPrimary(stage);
  const { stderr } = await stage.on(primary, ['cfha', 'switchover', '--yes']);
  expect(stderr.includes('the primary was not stopped'), stderr);
  await untilAllWrite();
  await shell(
    stage,
    primary,
    "cfha switchover --yes >/root/out & until grep -q 'pause the' /root/out; do sleep 0.1; done; sleep 2; kill -9 $!",
  );
  await untilAllWrite();
  expect((await untilPrimary(stage)) === primary, 'the roles have changed');
}

async function expectSessionPoolNamed(stage: Stage, onConsole: (text: string) => Promise<string>): Promise<void> {
  await onConsole("set pool_mode = 'session'");
  const plan = await stage.must(await untilPrimary(stage), ['cfha', 'switchover', '--plan']);
  expect(/pool_mode = session cannot pause .*\d to shop at /.test(plan), plan);
  await onConsole("set pool_mode = 'transaction'");
}

export const poolerCase: RegionCase = {
  level: 'full',
  from: 'bootstrapped',
  name: 'poolers: no client sees an error in ten switchovers, a restart, a standby, a cancelled switchover and a killed one',
  play: async (plain) => {
    installPackages({ pgbouncer: '/usr/sbin/pgbouncer' });
    const stage = await applyRegionFile(
      plain,
      `${withTls(plain).region.text.replace('\npostgres:\n', '$&  databases: [{ name: shop, owner: cloudforms }]\n  access: [{ database: shop, role: cloudforms, address: 10.77.0.0/24 }]\n')}poolers: { addresses: [${adminAddress}], user: cfha, password: { file: ${plain.region.passwords.cloudforms.file} } }\n`,
    );
    const children: ChildProcess[] = [];
    try {
      await switchBehindPooler(stage, (argv) => {
        const child = stage.testbed.start('admin', argv, { stdio: 'ignore', detached: true });
        children.push(child);
        return child;
      });
    } finally {
      await Promise.all(children.map(killProcessGroup));
    }
  },
};
