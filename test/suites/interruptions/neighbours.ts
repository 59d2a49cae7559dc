// PgBouncer with the printed configuration, and programs that remove routes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyRegionFile } from '../../harness/region/kinds/jobs.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { adminAddress, switchAddress } from '../../harness/testbed/layout.ts';
import { killProcessGroup } from '../../harness/testbed/processes.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { untilStep } from './killing.ts';
import { applicationArgv, findRoles, keepAway, letReturn, untilWrites } from './words.ts';

const pooler = `host=${adminAddress} port=6432`;
const startPooler =
  'mount -t tmpfs none /etc/pgbouncer; install -o postgres "$0" "$@" /etc/pgbouncer; mount -t tmpfs none /tmp; exec pgbouncer -u postgres /etc/pgbouncer/pgbouncer.ini';

async function withPooler(stage: Stage, moreLines: string, work: () => Promise<void>): Promise<void> {
  const { secret } = stage.region.passwords.cloudforms;
  const files = Object.entries({
    'userlist.txt': `"cloudforms" "${secret}"\n"cfha" "${secret}"\n`,
    'pgbouncer.ini': (await stage.must('admin', [stage.cfha, 'lb', 'pgbouncer', stage.region.path])) + moreLines,
  }).map(([name, text]) => {
    writeFileSync(join(stage.region.folder, name), text, { mode: 0o600 });
    return join(stage.region.folder, name);
  });
  const child = stage.testbed.start('admin', ['sh', '-c', startPooler, ...files], { stdio: 'ignore', detached: true });
  try {
    await untilWrites(stage, 60, pooler);
    await work();
  } finally {
    await killProcessGroup(child);
  }
}

async function readSlowly(stage: Stage): Promise<void> {
  const copy = "copy (select repeat('x', 1000) from generate_series(1, 50000)) to stdout";
  const argv = ['sh', '-c', '"$@" | { sleep 12; wc -l; }', 'sh', ...applicationArgv(stage, pooler), '-qc', copy];
  assert.equal(await stage.must('admin', argv), '50000\n');
}

async function loseNodeDuringPause(stage: Stage): Promise<void> {
  const { standby } = await findRoles(stage);
  await keepAway(stage, standby);
  const child = stage.testbed.start(standby, ['cfha', 'switchover', '--yes'], { stdio: ['ignore', 'pipe', 'ignore'] });
  assert.ok(await untilStep(child, 1, /^forbid the promotion/));
  await stage.testbed.power('off', standby);
  await untilWrites(stage, 90, pooler);
  await letReturn(stage, standby);
  await untilHealthy(stage, 300);
}

async function meetPooler(plain: Stage): Promise<void> {
  installPackages({ pgbouncer: '/usr/sbin/pgbouncer' });
  const poolers = `poolers: { addresses: [${adminAddress}], user: cfha, password: { file: ${plain.region.passwords.cloudforms.file} } }\n`;
  const stage = await applyRegionFile(plain, plain.region.text + poolers);
  await withPooler(stage, 'so_reuseport = 1\n', async () => {
    const { code, stderr } = await stage.on(stage.nodes[0], ['cfha', 'switchover', '--yes']);
    assert.deepEqual([code, stderr.includes('so_reuseport')], [1, true], stderr);
  });
  await withPooler(stage, '', () => readSlowly(stage).then(() => loseNodeDuringPause(stage)));
}

async function restoreRoute(plain: Stage): Promise<void> {
  const routes = `name: db1, routes: [{ to: 10.9.0.0/24, via: ${switchAddress} }],`;
  const stage = await applyRegionFile(plain, plain.region.text.replace('name: db1,', routes));
  const hasRoute = async () => (await shell(stage, 'db1', 'ip route show 10.9.0.0/24 proto static')) !== '';
  assert.ok(await hasRoute());
  await shell(stage, 'db1', 'ip route delete 10.9.0.0/24');
  await waitUntil('the route is back', hasRoute, 30);
  await expectBootstrap(plain, 0);
  assert.equal((await stage.on('db1', ['systemctl', 'is-active', 'cfha-routes'])).stdout, 'inactive\n');
}

export const neighbourCases: readonly RegionCase[] = [
  {
    name: 'PgBouncer keeps a slow reader, is resumed after the loss of the pausing node, and is refused with so_reuseport',
    level: 'full',
    ends: 'otherwise',
    play: meetPooler,
  },
  { name: 'a route that another program removes comes back', level: 'full', ends: 'otherwise', play: restoreRoute },
];
