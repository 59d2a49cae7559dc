// cfha feed verify on ten million rows, while a client writes.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runFeed } from '../../harness/feed/command.ts';
import { addressOf, passwords, type World } from '../../harness/feed/servers.ts';
import { sql, start, stop, type Instance } from '../../harness/postgres/instance.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';
import { createLogins, startFeed, tableCount } from './servers.ts';

const rowsPerTable = 50_000;
const base = 10_000_000_000_000;
const tables = Array.from({ length: tableCount }, (_, n) => `t${n + 1}`);

/** The writer changes only rows with even IDs. */
const writes = `\\set t random(1, ${tableCount})
\\set n 2 * random(1, ${rowsPerTable / 2})
update t:t set updated_on = now() where id = ${base} + :n;
`;

const planted = {
  [`t1 ${base + 1}`]: `update t1 set name = 'planted' where id = ${base + 1}`,
  [`t57 ${base + 9999}`]: `update t57 set ems_id = null where id = ${base + 9999}`,
  [`t99 ${base + 10_001}`]: `delete from t99 where id = ${base + 10_001}`,
  [`t120 ${base + 49_999}`]: `delete from t120 where id = ${base + 49_999}`,
  [`t163 ${base + 50_001}`]: `insert into t163 values (${base + 50_001})`,
  [`t200 ${base + 7_000_001}`]: `insert into t200 values (${base + 7_000_001})`,
};

async function fillTables(server: Instance): Promise<void> {
  await sql(server, "alter system set max_wal_size = '1GB'");
  await sql(server, "alter system set shared_buffers = '128MB'");
  await stop(server, 'fast');
  await start(server);
  for (const table of tables)
    await sql(
      server,
      `truncate ${table}; insert into ${table} select ${base} + g, 'vm ' || g, g % 7, '2026-01-01' from generate_series(1, ${rowsPerTable}) g`,
    );
}

async function verifyTenTimes(world: World): Promise<void> {
  const feed = await startFeed(world, 15, { count: tableCount });
  const [region] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  await Promise.all([region, feed.global].map(fillTables));
  await sql(region, `create publication miq for table ${tables.join()}`);
  const conninfo = `host=${addressOf(world, 10)} dbname=postgres user=cfha_feed password=${passwords.cfha_feed}`;
  await sql(
    feed.global,
    `create subscription region_10_subscription connection '${conninfo}' publication miq with (copy_data = false)`,
  );
  await sql(feed.global, Object.values(planted).join('; '));
  const script = join(world.root, 'writes.sql');
  writeFileSync(script, writes);
  const writer = spawn(join(region.rig.programs, 'pgbench'), [
    '-n',
    '-R50',
    '-T9000',
    '-f',
    script,
    '-h',
    region.folder,
    '--username=postgres',
    'postgres',
  ]);
  try {
    for (let round = 1; round <= 10; round++) {
      const began = performance.now();
      const { code, out, err } = await runFeed(feed, 'verify', '--region', '10');
      const seconds = Math.round((performance.now() - began) / 1000);
      const found = out.match(/t\d+ \d{14}/g) ?? [];
      say(`     verify ${round}: ${found.length} differences in ${seconds} s`);
      expect(code === 3 && found.toSorted().join() === Object.keys(planted).toSorted().join(), `${code}: ${out}${err}`);
      expect(seconds <= 600 && writer.exitCode === null, 'verify took more than 10 minutes, or the writer has ended');
    }
  } finally {
    writer.kill();
  }
}

export const largeCase: Case<World> = {
  level: 'bench',
  name: 'verify finds exactly six planted differences among ten million rows under writes, ten times',
  play: verifyTenTimes,
};
