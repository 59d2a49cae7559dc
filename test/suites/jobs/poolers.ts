// Switchovers behind PgBouncer, which runs on the administrator's host.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyRegionFile, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { bin, shell } from '../../harness/region/words.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { adminAddress } from '../../harness/testbed/layout.ts';
import { killProcessGroup } from '../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

const conninfo = `host=${adminAddress} port=6432 user=cloudforms dbname=vmdb_production`;
const startPooler =
  'mount -t tmpfs none /etc/pgbouncer; install -o postgres "$0" "$1" /etc/pgbouncer; exec pgbouncer -u postgres /etc/pgbouncer/pgbouncer.ini';
const gapsSql = `select string_agg(round(extract(epoch from gap), 1)::text, ' ') from (select at - lag(at) over (order by at) as gap from writes) all_gaps where gap > '1 s'`;

async function switchBehindPooler(stage: Stage, start: (argv: readonly string[]) => void): Promise<void> {
  const file = (name: string, text: string): string => {
    writeFileSync(join(stage.region.folder, name), text, { mode: 0o600 });
    return join(stage.region.folder, name);
  };
  const { secret } = stage.region.passwords.cloudforms;
  const client = (program: string, ...options: readonly string[]) => [
    'env',
    `PGPASSFILE=${file('pgpass', `*:*:*:*:${secret}`)}`,
    `${bin}/${program}`,
    ...options,
    conninfo,
  ];
  const sql = async (text: string) => sqlOn(stage, await untilPrimary(stage), text);
  const configuration = await stage.must('admin', [stage.cfha, 'lb', 'pgbouncer', stage.region.path]);
  start([
    'sh',
    '-c',
    startPooler,
    file('userlist.txt', `"cloudforms" "${secret}"\n`),
    file('pgbouncer.ini', `${configuration}unix_socket_dir =\npool_mode = transaction\nadmin_users = cloudforms\n`),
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
    expect(/write a checkpoint[^]*pause the poolers/.test(output), output);
    await untilAllWrite();
  }
  stage.say(`     10 switchovers, no failed transaction; seconds without a commit: ${await sql(gapsSql)} (goal 3)`);
  start(client('psql', '-c', 'select pg_sleep(900)'));
  await waitUntil(
    'a long query runs',
    async () => (await sql("select 1 from pg_stat_activity where wait_event = 'PgSleep'")) === '1',
    60,
  );
  const primary = await untilPrimary(stage);
  const { stderr } = await stage.on(primary, ['cfha', 'switchover', '--yes']);
  expect(stderr.includes('the roles were not changed'), stderr);
  await untilAllWrite();
  await shell(
    stage,
    primary,
    "cfha switchover --yes >/root/out & until grep -q 'pause the' /root/out; do sleep 0.1; done; sleep 2; kill -9 $!",
  );
  await untilAllWrite();
  expect((await untilPrimary(stage)) === primary, 'the roles have changed');
}

export const poolerCase: RegionCase = {
  level: 'full',
  from: 'bootstrapped',
  name: 'poolers: no client sees an error in ten switchovers, a cancelled one, and a killed one',
  play: async (plain) => {
    installPackages({ pgbouncer: '/usr/sbin/pgbouncer' });
    const stage = await applyRegionFile(
      plain,
      `${plain.region.text}poolers: { addresses: [${adminAddress}], user: cloudforms, password: { file: ${plain.region.passwords.cloudforms.file} } }\n`,
    );
    const children: ReturnType<Stage['testbed']['start']>[] = [];
    try {
      await switchBehindPooler(
        stage,
        (argv) => void children.push(stage.testbed.start('admin', argv, { stdio: 'ignore', detached: true })),
      );
    } finally {
      await Promise.all(children.map(killProcessGroup));
    }
  },
};
