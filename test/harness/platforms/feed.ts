// A feed from a region into a global database. That database is a second server on the standby's node, of the same
// version.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { untilPrimary } from '../region/kinds/jobs.ts';
import { sqlOn } from '../region/several.ts';
import type { Stage } from '../region/stage.ts';
import { shell } from '../region/words.ts';
import { addressOf, vipAddress } from '../testbed/layout.ts';
import { waitUntil } from '../waiting.ts';

const port = 5433;
const table = 'create table vms (id bigint primary key)';
const firstId = 10_000_000_000_000;

/** Returns the text of a region file with the setting and the role that a feed needs. */
export function addFeedKeys({ region: { text, passwords } }: Stage): string {
  const keys = `  settings: { wal_level: logical }
  roles:
    - { name: cfha_feed, replication: true, password: { file: ${passwords.cloudforms.file} } }
    - { name: cloudforms, member_of: [pg_monitor] }
  access:
    - { database: vmdb_production, role: cfha_feed, address: 10.77.0.0/24 }
`;
  return text.replace('  clients:', `${keys}$&`);
}

const queryGlobal = (stage: Stage, node: string, sql: string): Promise<string> =>
  stage.must(node, ['psql', '-XAtq', '-U', 'postgres', `--port=${port}`, '-d', 'postgres', '-c', sql]);

async function startGlobalServer(stage: Stage, node: string): Promise<void> {
  const { programs, home } = stage.paths;
  const script = `cd /; runuser -u postgres -- ${programs}/initdb -D ${home}/global --no-sync -E UTF8 -A trust
echo 'host all all all scram-sha-256' >>${home}/global/pg_hba.conf
if systemctl --quiet is-active firewalld; then firewall-cmd -q --add-port=${port}/tcp; fi
systemd-run --uid=postgres --service-type=forking ${programs}/pg_ctl start -D ${home}/global -o '-h ${addressOf(node)} -p ${port}'`;
  await shell(stage, node, script);
  const password = `alter role postgres password '${stage.region.passwords.cloudforms.secret}'`;
  await queryGlobal(stage, node, `set password_encryption = 'scram-sha-256'; ${password}; ${table}`);
}

export async function feedGlobalDatabase(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const node = stage.otherThan(primary);
  await startGlobalServer(stage, node);
  await sqlOn(stage, primary, `set role cloudforms; ${table}; insert into vms values (${firstId})`);
  const file = writeFeedFile(stage, node);
  stage.say(await stage.must('admin', [stage.cfha, 'feed', 'init', file, '--yes']));
  await sqlOn(stage, primary, `insert into vms values (${firstId + 1})`);
  const hasBothRows = async () => (await queryGlobal(stage, node, 'select count(*) from vms')) === '2\n';
  await waitUntil('the global database has the copied row and the streamed row', hasBothRows, 120);
}

function writeFeedFile({ region: { folder, passwords } }: Stage, node: string): string {
  writeFileSync(join(folder, 'feed.pgpass'), `*:*:*:*:${passwords.cloudforms.secret}\n`, { mode: 0o600 });
  const feed = {
    passfile: 'feed.pgpass',
    global: { host: addressOf(node), port, database: 'postgres', user: 'postgres', sslmode: 'prefer' },
    regions: [{ number: 10, host: vipAddress, user: 'cloudforms', sslmode: 'prefer' }],
    exclude_tables: ['cfha_client'],
  };
  const file = join(folder, 'feed.yaml');
  writeFileSync(file, JSON.stringify(feed));
  return file;
}
