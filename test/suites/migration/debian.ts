// cfha adopt for a cluster with Debian's layout: its settings and access rules are in /etc/postgresql.
import { join } from 'node:path';
import { parse, parseDocument, type Document } from 'yaml';
import { archive, asPostgres, copyDatabase, prepareByHand, shell, tmpdir } from '../../harness/migration/by-hand.ts';
import { expectSameServers, install } from '../../harness/migration/words.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { sessionAt } from '../../harness/region/sessions.ts';
import { untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { expectKept, survive } from '../../harness/region/survived.ts';
import { sql } from '../../harness/region/words.ts';
import type { Step } from '../../harness/suite/chain.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { expect } from '../../harness/waiting.ts';
import { file, run } from './adoption.ts';

const findVersion = ({ paths }: Stage): string => /\d+/.exec(paths.programs)?.[0] ?? '';
const locateFolder = (stage: Stage): string => `/etc/postgresql/${findVersion(stage)}/main`;

function writeFiles(stage: Stage): string {
  return `pg_createcluster ${findVersion(stage)} main --start-conf=manual >/dev/null; cd ${locateFolder(stage)}
    printf '%s\\n' "include_dir = 'conf.d'" "include_if_exists = 'custom.conf'" >>postgresql.conf
    mkdir -p conf.d
    openssl req -x509 -days 3650 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt 2>/dev/null
    chown postgres server.*
    printf '%s\\n' 'ssl = on' "ssl_cert_file = '$PWD/server.crt'" "ssl_key_file = '$PWD/server.key'" >conf.d/tls.conf
    printf '%s\\n' "listen_addresses = '*'" 'archive_mode = on' "archive_command = 'cp %p ${archive}/%f'" \
      'wal_keep_size = 512MB' 'password_encryption = md5' >custom.conf
    echo "work_mem = 7MB" >conf.d/memory.conf
    echo reporting >readers
    echo 'operators root reporting' >>pg_ident.conf
    sed -i -e '1i local all reporting peer map=operators' -e '1i host all all 127.0.0.1/32 trust' pg_hba.conf
    printf '%s\\n' 'host replication replicator 10.77.0.0/24 md5' 'host vmdb_production cloudforms 10.77.0.0/24 md5' \
      'host template1 @readers 10.77.0.0/24 reject' 'host all @readers 10.77.0.0/24 md5' >>pg_hba.conf`;
}

function makeDatabase(stage: Stage): string {
  const { replicator, cloudforms } = stage.region.passwords;
  return `pg_ctlcluster --skip-systemctl-redirect ${findVersion(stage)} main start
    ${asPostgres('psql -XAtq')} <<'END'
create role replicator login replication password '${replicator.secret}';
create role cloudforms login password '${cloudforms.secret}';
create role reporting login password 'of-reporting';
create database vmdb_production owner cloudforms;
END`;
}

function makeCluster(stage: Stage): string {
  const { nodes, paths, region } = stage;
  return `${asPostgres(`${paths.programs}/pg_ctl -D ${paths.data} -w stop`)}
    echo by-hand | pcs host auth -u hacluster ${nodes.join(' ')}
    pcs cluster setup dc1 ${nodes.join(' ')} totem token=8000 --start --enable --wait=120
    cd /root; pcs cluster cib cib; cp cib before; p() { pcs -f cib "$@"; }
    p property set stonith-enabled=false load-threshold=10000% --force
    p resource create pgvip ocf:heartbeat:IPaddr2 ip=${vipAddress} cidr_netmask=24
    p resource create postgresql ocf:heartbeat:pgsql pgctl=${paths.programs}/pg_ctl pgdata=${paths.data} tmpdir=${tmpdir} \
      config=${locateFolder(stage)}/postgresql.conf socketdir=/var/run/postgresql rep_mode=sync node_list='${nodes.join(' ')}' \
      repuser=replicator primary_conninfo_opt=password=${region.passwords.replicator.secret} master_ip=${vipAddress} \
      restore_command='cp ${archive}/%f %p' restart_on_promote=true pghost=0.0.0.0 \
      op monitor timeout=60s interval=4s monitor timeout=60s interval=3s role=Promoted
    p resource promotable postgresql postgresql-ms meta notify=true
    p constraint colocation add pgvip with Promoted postgresql-ms INFINITY
    p resource create application ocf:pacemaker:Dummy
    p constraint order set postgresql-ms action=promote set pgvip application action=start setoptions id=all
    pcs cluster cib-push cib diff-against=before`;
}

export async function beginDebian(stage: Stage): Promise<void> {
  const [first, second] = stage.nodes;
  await stage.testbed.load('bare');
  await Promise.all(stage.nodes.map((node) => shell(stage, node, `${prepareByHand(stage)}\n${writeFiles(stage)}`)));
  await shell(stage, first, makeDatabase(stage));
  await shell(stage, second, copyDatabase(stage, first));
  await shell(stage, first, makeCluster(stage));
  await expectFormerBehaviour(stage);
}

/** The role reporting has an md5 password, and the region file does not know that role. */
async function expectFormerBehaviour(stage: Stage): Promise<void> {
  await untilHealthy(stage, 240);
  const login = { role: 'reporting', password: 'of-reporting' };
  await sessionAt(stage, { ...login, database: 'postgres' }, 'SELECT 1');
  const refusal = await sessionAt(stage, { ...login, database: 'template1' }, 'SELECT 1').catch(String);
  expect(refusal.includes('rejects connection'), `the line with reject has no effect: ${refusal}`);
  const query =
    "select concat_ws(' ', current_setting('work_mem'), current_setting('archive_mode'), current_setting('ssl'))";
  for (const node of stage.nodes) {
    const settings = await shell(stage, node, `cd /; psql -XAt -U reporting -d postgres -c "${query}"`);
    expect(settings.trim() === '7MB on on', `${node} has the settings ${settings}`);
  }
}

async function describeCluster(stage: Stage): Promise<Document> {
  const [first] = stage.nodes;
  await install(stage, first);
  await shell(stage, first, 'mkdir /root/described; cfha init --from-cluster -o /root/described/region.yaml');
  const document = parseDocument(await stage.must(first, ['cat', '/root/described/region.yaml']));
  const { ssh, fencing } = parse(stage.region.text) as Record<string, unknown>;
  const { replicator, cloudforms } = stage.region.passwords;
  for (const [key, value] of Object.entries({ ssh, fencing, accept: ['CLOCK_NOT_KEPT', 'ADOPT_ACCESS'] }))
    document.set(key, value);
  document.setIn(['postgres', 'replication', 'password', 'file'], replicator.file);
  document.setIn(['postgres', 'database', 'password', 'file'], cloudforms.file);
  return document;
}

/** The steps of ADOPT_LAYOUT for a monitor with trust, and for a constraint with sets. */
async function changeLayout(stage: Stage, primary: string): Promise<void> {
  await sql(stage, primary, "alter role postgres password 'of-postgres'");
  const script = `echo '*:*:*:postgres:of-postgres' | install -o postgres -m 600 /dev/stdin ~postgres/.pgpass
    sed -i '1i host all all samehost md5' ${locateFolder(stage)}/pg_hba.conf
    ${asPostgres(`${stage.paths.programs}/pg_ctl -D ${stage.paths.data} reload`)}`;
  for (const node of stage.nodes) await shell(stage, node, script);
  await shell(
    stage,
    primary,
    `pcs constraint delete all; pcs constraint order promote postgresql-ms then start pgvip
    pcs constraint order pgvip then application`,
  );
}

async function obey(stage: Stage): Promise<void> {
  const document = await describeCluster(stage);
  document.setIn(['postgres', 'roles'], [{ name: 'reporting' }]);
  document.setIn(['postgres', 'access'], [{ database: 'postgres', role: 'reporting', address: '10.77.0.0/24' }]);
  withRegionFile(stage, file, document.toString());
  const output = (await run(stage, 2, ['adopt'])).replaceAll(/\s+/g, ' ');
  for (const step of ['"host all all samehost md5" the first rule', 'replace its sets', 'or remove that rule'])
    expect(output.includes(step), `cfha does not say: ${step}`);
  document.deleteIn(['postgres', 'access']);
  document.deleteIn(['agent', 'parameters', 'pghost']);
  withRegionFile(stage, file, document.toString());
  await expectSameServers(stage, (primary) => changeLayout(stage, primary));
}

async function plan(stage: Stage): Promise<void> {
  const [first] = stage.nodes;
  const readFiles = () => shell(stage, first, `ls -l --full-time ${locateFolder(stage)} ${stage.paths.data}/*.conf`);
  const before = await readFiles();
  const output = await run(stage, 0, ['adopt', '--plan']);
  expect(output.includes(join(locateFolder(stage), 'pg_ident.conf')), 'the plan does not name the files');
  expect((await readFiles()) === before, 'the plan has changed a file');
}

async function adopt(stage: Stage): Promise<void> {
  const { unknown } = await expectSameServers(stage, () => run(stage, 3, ['adopt']));
  expect(unknown === 0, `${unknown} writes have failed`);
  await expectFormerBehaviour(stage);
}

async function release(stage: Stage): Promise<void> {
  await expectSameServers(stage, () => run(stage, 0, ['adopt', '--release']));
  const standby = stage.otherThan(primaryOf(await untilHealthy(stage, 240)) ?? '');
  await shell(stage, standby, 'pcs node standby --wait=120; pcs node unstandby --wait=120');
  await expectFormerBehaviour(stage);
}

async function restart(stage: Stage): Promise<void> {
  await run(stage, 0, ['bootstrap', '--restart']);
  // The standby has had no setting that waits, since pgsql has started it.
  const standby = stage.otherThan(primaryOf(await untilHealthy(stage, 240)) ?? '');
  await shell(stage, standby, `cfha restart ${standby} --yes`);
  for (const node of stage.nodes) {
    const used = await sql(stage, node, "select current_setting('config_file') || current_setting('hba_file')");
    expect(!used.includes('/etc/'), `${node} reads ${used}`);
  }
  expectKept(await survive(stage, (primary) => shell(stage, primary, 'cfha switchover --yes')));
  await expectFormerBehaviour(stage);
  await run(stage, 0, ['bootstrap', '--check']);
}

export const debian: readonly Step<Stage>[] = [
  { name: 'the steps of ADOPT_LAYOUT are obeyed: the same servers', play: obey },
  { name: 'the plan names the files in /etc/postgresql, and changes none', play: plan },
  { name: 'cfha adopt: every write is answered, the same servers, settings and logins', play: adopt },
  { name: 'after cfha adopt --release, pgsql starts a standby with these settings and logins', play: release },
  { name: 'adopted again', play: adopt },
  { name: 'after a restart and a switchover, the files in the data directory have the same effect', play: restart },
];
