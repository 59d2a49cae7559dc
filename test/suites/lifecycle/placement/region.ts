// The readers' virtual IP, further certificate names and the preferred primary, on a running region with TLS.
import assert from 'node:assert/strict';
import { locateCa } from '../../../harness/region/kinds/tls.ts';
import { withTls } from '../../../harness/region/kinds/tls.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { waitForPrimary } from '../../../harness/region/until.ts';
import { killPostmaster, shell, sql, whileFailuresLast } from '../../../harness/region/words.ts';
import { expectNoLoss, whileUndisturbed } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { vipAddress } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';

const firstAddress = vipAddress.replace(/\d+$/, '101');
const secondAddress = vipAddress.replace(/\d+$/, '102');
const balancer = 'balancer.example.com';

function addKeys(stage: Stage, keys: Partial<Record<'vip' | 'tls' | 'cluster', string>>): Stage {
  const text = Object.entries(keys).reduce(
    (all, [key, more]) => all.replace(`\n${key}: {`, `$& ${more},`),
    stage.region.text,
  );
  return withRegionFile(stage, 'placement.yaml', text);
}

/** Returns `t` for a standby, `f` for the primary, or the error. */
async function askIfStandby(stage: Stage, address: string, name = address): Promise<string> {
  const login = `dbname=vmdb_production user=cloudforms password=${stage.region.passwords.cloudforms.secret}`;
  const conninfo = `host=${name} hostaddr=${address} ${login} connect_timeout=20 sslmode=verify-full sslrootcert=${locateCa(stage)}`;
  const { stdout, stderr } = await stage.on('admin', [
    'psql',
    '-XAtqw',
    '-d',
    conninfo,
    '-c',
    'select pg_is_in_recovery()',
  ]);
  return (stdout + stderr).trim();
}

async function untilStatus(stage: Stage, wanted: RegExp): Promise<void> {
  const read = async () => (await stage.on('db2', ['cfha', 'status'])).stdout;
  stage.say(await untilFits(wanted.source, read, (text) => wanted.test(text)));
}

async function followLag(stage: Stage): Promise<void> {
  await untilStatus(stage, /Readers: .*\(db2\): db2 streams within/);
  assert.equal(await askIfStandby(stage, firstAddress), 't');
  await sql(stage, 'db2', 'select pg_wal_replay_pause()');
  await untilStatus(stage, /Readers: .*\(db1, the primary\): db2 lags by more than 20 s/);
  assert.equal(await askIfStandby(stage, firstAddress), 'f');
  await sql(stage, 'db2', 'select pg_wal_replay_resume()');
  await untilStatus(stage, /Readers: .*\(db2\)/);
  await shell(stage, 'db1', 'systemctl stop cfha-watcher');
  await untilStatus(stage, /Readers: .*\(db1, the primary\); the lag is unknown/);
  await shell(stage, 'db1', 'systemctl start cfha-watcher');
}

async function failOverAndReturn(stage: Stage): Promise<void> {
  await shell(stage, 'db2', 'mkdir -p /var/lib/cfha; touch /var/lib/cfha/drills');
  await whileFailuresLast(stage, 'db2', async () => {
    await killPostmaster(stage, 'db1');
    await waitForPrimary(stage, 'db2', 240);
    await untilStatus(stage, /Readers: .*\(db2, the primary\)/);
  });
  await untilStatus(stage, /db1; no return yet: drills are running/);
  await sql(stage, 'db2', 'create unlogged table scratch as select 1');
  await shell(stage, 'db2', 'rm /var/lib/cfha/drills');
  await untilStatus(stage, /db1; the last attempt has ended: .*unlogged tables/);
  await sql(stage, 'db2', 'drop table scratch');
  await waitForPrimary(stage, 'db1', 600);
  await untilHealthy(stage, 240);
  assert.match(await shell(stage, 'db2', 'cfha history'), /db1 is the preferred primary/);
  assert.match((await stage.on('db1', ['cfha', 'status', '--json'])).stdout, /"returns": ?1\b/);
}

async function play(bare: Stage): Promise<void> {
  const stage: Stage = { ...withTls(bare), client: (seconds) => bare.client(seconds, { ca: locateCa(bare) }) };
  await expectBootstrap(stage, 0);
  await whileUndisturbed(stage, 'the address is added, follows the lag, and is changed', async () => {
    await expectBootstrap(addKeys(stage, { vip: `readers: { address: ${firstAddress}, max_lag: 20s }` }), 0);
    await followLag(stage);
    assert.match(await askIfStandby(stage, vipAddress, balancer), /does not match host name/);
    const changed = addKeys(stage, {
      vip: `readers: { address: ${secondAddress} }`,
      tls: `names: [${balancer}]`,
      cluster:
        'preferred_primary: { node: db1, healthy_for: 30s, window: { hours: 12:00-12:00, time_zone: Europe/Berlin } }',
    });
    await expectBootstrap(changed, 0);
    await untilStatus(stage, /Readers: .*\(db2\)/);
    assert.equal(await askIfStandby(stage, secondAddress, balancer), 't');
    await expectBootstrap(changed, 0, '--check');
  });
  await expectNoLoss(stage, 'a failover and the return', () => failOverAndReturn(stage));
  await whileUndisturbed(stage, 'the keys are removed', () => expectBootstrap(stage, 0));
  assert.match(await askIfStandby(stage, vipAddress, balancer), /does not match host name/);
  for (const node of stage.nodes) assert.doesNotMatch(await shell(stage, node, 'ip -o address'), /\.10[12]\//);
  assert.doesNotMatch(await shell(stage, 'db1', 'pcs config'), /pgvip-readers|cfha-preferred/);
}

export const placementCase: RegionCase = {
  name: 'placement: readers follow the lag, certificates get a name, and the primary returns to the preferred node',
  level: 'full',
  from: 'bare',
  play,
};
