// A major upgrade of a global database. The region that feeds it is a second server on one node, and keeps writing.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installVersion } from '../../harness/postgres/node-installation.ts';
import { applyRegionFile, runUntil, untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { addressOf, vipAddress } from '../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../harness/waiting.ts';

const sender = { node: 'db1', port: 5433, database: 'postgres' };
const programs = '/usr/lib/postgresql/15/bin';
const tableSql = 'create table vms (id bigserial primary key, changes int default 0)';
const writerSql = `create procedure write() language plpgsql as $$ begin
 while (select last_value from finish) = 1 loop
  insert into vms default values; update vms set changes = changes + 1 where id = lastval() - 20; commit; perform pg_sleep(0.2);
 end loop; end $$`;

async function startSender(stage: Stage): Promise<void> {
  const { node, port } = sender;
  const data = `${stage.paths.home}/sender`;
  const script = `cd /; runuser -u postgres -- ${programs}/initdb -D ${data} --no-sync -E UTF8 -A trust
echo 'host all all all scram-sha-256' >>${data}/pg_hba.conf
systemd-run --uid=postgres --service-type=forking ${programs}/pg_ctl start -D ${data} -o '-h ${addressOf(node)} -p ${port} -c wal_level=logical'`;
  await shell(stage, node, script);
  await sqlOn(stage, sender, `alter role postgres password '${stage.region.passwords.cloudforms.secret}'`);
  await sqlOn(
    stage,
    sender,
    `${tableSql}; select setval('vms_id_seq', 1e13::bigint); create sequence finish; ${writerSql}`,
  );
  await shell(
    stage,
    node,
    `systemd-run --uid=postgres ${programs}/psql -h /var/run/postgresql -p ${port} -c 'call write()'`,
  );
}

function writeFeedFile({ region: { folder, passwords } }: Stage): string {
  const { node, port, database } = sender;
  const file = join(folder, 'feed.yaml');
  const feed = {
    passfile: 'feed.pgpass',
    global: { host: vipAddress, user: 'cloudforms', sslmode: 'prefer' },
    regions: [{ number: 10, host: addressOf(node), port, database, user: 'postgres', sslmode: 'prefer' }],
    row_filters: { vms: 'id % 2 = 0' },
  };
  writeFileSync(join(folder, 'feed.pgpass'), `*:*:*:*:${passwords.cloudforms.secret}\n`, { mode: 0o600 });
  writeFileSync(file, JSON.stringify(feed));
  return file;
}

/** `text`: a region file for PostgreSQL 15. */
export async function upgradeGlobalDatabase(bare: Stage, text: string): Promise<void> {
  for (const major of [15, 17] as const) await installVersion(bare, major);
  const stage = withRegionFile(
    await applyRegionFile(bare, text),
    'new.yaml',
    text.replace('version: 15', 'version: 17'),
  );
  const file = writeFeedFile(stage);
  const sql = async (statement: string) => sqlOn(stage, await untilPrimary(stage), statement);
  const cfha = async (...words: readonly string[]): Promise<void> => {
    const { code, output } = await runUntil(stage, words, () => false);
    expect(code === 0, output);
    stage.say(output);
  };
  const readStatus = () => stage.on('admin', [stage.cfha, 'feed', 'status', file]);
  const untilStatus = (says: RegExp) => untilFits(says.source, readStatus, ({ stdout }) => says.test(stdout));
  await startSender(stage);
  await sql(`alter role cloudforms superuser; ${tableSql}`);
  await cfha('feed', 'init', file, '--yes');
  await cfha('upgrade-postgres', stage.region.path, '--yes');
  await untilStatus(/: streaming/);
  await cfha('feed', 'verify', file);
  const found = await sql("select left(current_setting('server_version'), 2), count(*) > 0, sum(id % 2) from vms");
  expect(found === '17|t|0', `version, rows and filtered rows: ${found}`);
  await cfha('upgrade-postgres', stage.region.path, '--back', '--accept-loss', '--yes');
  await untilStatus(/: incomplete.*a full repair is pending/);
  await cfha('feed', 'repair', file, '--yes');
  await sqlOn(stage, sender, "select setval('finish', 2)");
  const checksum = "select md5(string_agg(vms::text, '' order by id)) from vms";
  const readBoth = () => Promise.all([sql(checksum), sqlOn(stage, sender, `${checksum} where id % 2 = 0`)]);
  await untilFits('the rows are the same', readBoth, ([global, region]) => global === region);
}
