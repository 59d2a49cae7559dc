// The commands that take the sites file on the administrator's host.
import { join } from 'node:path';
import { pauseFile } from '../../../../sites/paths.ts';
import {
  built,
  gtm,
  placeExecutable,
  sites,
  statusOf,
  untilServing,
  untilStandby,
  type Pair,
} from '../../../harness/sites/pair.ts';
import { stopServer, untilProtected } from '../../../harness/sites/tell.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { expect, staysWhile, waitUntil } from '../../../harness/waiting.ts';
import { ask, bootBareHosts, expectCall, expectRun, underOneSession, writeSitesFile } from '../bootstrap/stage.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildRelease } from '../../../harness/packages/earlier-build.ts';
import { expectUnits, listFormerCalls, restartUnits } from '../../../harness/packages/units.ts';

const keys = {
  witnesses: { secret: { file: 'witness.secret' }, hosts: [addressOf(gtm)] },
  site_login: 'create',
  failover: { failures: 4, interval: 2 },
};

async function untilHealthy(pair: Pair): Promise<void> {
  const argv = [built, 'status', join(pair.testbed.layout.dir, 'sites.yaml'), '--json'];
  const isReady = async () =>
    (JSON.parse((await pair.on('admin', argv)).stdout) as { failover_ready: boolean }).failover_ready;
  await waitUntil('a takeover would work', isReady, 90);
}

async function expectWatchedStatus(pair: Pair): Promise<void> {
  const watch = `stty cols 120 rows 40; TERM=xterm ${built} status ${pair.testbed.layout.dir}/sites.yaml --watch`;
  const { stdout } = await pair.on('admin', ['sh', '-c', '(sleep 20; echo q) | script -qc "$0" /dev/null', watch]);
  expect(stdout.includes('db2'), `the screen lacks the standby: ${stdout}`);
}

/** With these keys, a site has every unit that calls cfha. */
const jobKeys = {
  archive: { write: '/srv/wal-archive' },
  backup: {},
  maintenance: {},
  monitoring: { allow: ['10.77.0.0/24'] },
};
const siteUnits = ['global-gate', 'global-keeper', 'global-watch', 'global-prune', 'maintenance', 'backup', 'serve'];

/** A package replaces only the executable. The first site keeps the last release, so the two call each other. */
async function upgradePackageOfSecondSite(pair: Pair): Promise<void> {
  for (const node of ['db2', gtm]) {
    placeExecutable(pair, node, built);
    const units = await restartUnits((script) => pair.sh(node, script));
    pair.say(`${node}: restarted ${units.join(', ')}`);
    expectUnits(units, node === gtm ? ['global-keeper'] : siteUnits);
    for (const site of sites) await untilProtected(pair, site);
  }
}

async function upgradeAndTakeOver(testbed: Testbed): Promise<void> {
  const cfha = buildRelease();
  const pair = await bootBareHosts(testbed);
  const earlier = { ...keys, ...jobKeys, tls: undefined };
  writeSitesFile(pair, earlier);
  await expectCall(pair, 'sites bootstrap sites.yaml', { cfha });
  await underOneSession(pair, async () => {
    await upgradePackageOfSecondSite(pair);
    writeSitesFile(pair, { ...earlier, failover: { ...keys.failover, rejoin: true } });
    await expectCall(pair, 'upgrade-cfha sites.yaml', { says: 'run cfha apply' });
  });
  for (const node of testbed.nodes())
    await pair.sh(
      node,
      `! { ls -l /proc/[0-9]*/exe; cat /etc/cfha/global.yaml; } 2>/dev/null | grep -e 'cfha (deleted)' -e rejoin`,
    );
  writeSitesFile(pair, { ...earlier, tls: 'none' });
  await expectCall(pair, 'upgrade-cfha sites.yaml', { says: 'nothing was executed' });
  await underOneSession(pair, () => expectCall(pair, 'apply sites.yaml --yes'));
  for (const node of testbed.nodes())
    expect((await listFormerCalls((script) => pair.sh(node, script))) === '', `${node} has a unit of the last release`);
  const rows = await ask(pair, 'db1', 'select count(*) from beats');
  await untilStandby(pair, 'db2');
  await testbed.power('off', 'db1');
  await untilServing(pair, 'db2');
  expect((await ask(pair, 'db2', 'select count(*) from beats')) === rows, 'the second site has all rows');
  await expectCall(pair, 'status sites.yaml', { code: 3 });
  await expectCall(pair, 'switchover sites.yaml --yes', { code: 1, says: 'nothing was changed' });
  await expectCall(pair, 'pause sites.yaml --for 1h --why test --yes', { code: 2, says: 'would not be paused' });
}

async function pauseAndFailOver(pair: Pair): Promise<void> {
  await expectCall(pair, 'pause sites.yaml --for 1h --why "new switch" --yes', { says: 'the pair is paused until' });
  await expectCall(pair, 'status sites.yaml', { code: 3 });
  await expectCall(pair, 'status sites.yaml --verbose', { code: 3, says: 'SITE_PAUSED' });
  await expectCall(pair, 'status sites.yaml ./sites.yaml', { code: 3, says: 'primary db1' });
  await expectCall(pair, 'update sites.yaml --yes', { code: 2, says: 'is paused' });
  await stopServer(pair, 'db1');
  await staysWhile(
    'db2 is a standby',
    async () => (await statusOf(pair, 'db2'))?.here.server !== 'primary',
    () => sleep(16_000),
  );
  await expectCall(pair, 'resume sites.yaml --yes', { code: 2, says: 'would take over' });
  await expectCall(pair, 'failover sites.yaml --to db2', { code: 2, says: 'add --yes' });
  await expectCall(pair, 'failover sites.yaml --to db2 --yes');
  await expectCall(pair, 'resume sites.yaml --yes --json', { says: 'has ended' });
  await expectCall(pair, 'rejoin sites.yaml db1 --accept-loss --yes --json', { says: '"event":"end"' });
  await expectCall(pair, 'switchover sites.yaml --yes --wait-for-transactions 1min', { says: 'db1 is the primary' });
  await expectCall(pair, 'switchover sites.yaml --to db1 --yes', { says: 'nothing was done' });
}

async function pauseOnSite(pair: Pair): Promise<void> {
  await pair.sh('db1', 'cfha pause --for 20s --why test --yes');
  await pair.sh('db2', `test -e ${pauseFile}`);
  const hasEnded = async () => (await pair.sh('db2', 'cfha resume --plan')).includes('there is no pause');
  await waitUntil('the pause ends by itself', hasEnded, 60);
}

async function updateDespiteFailure(pair: Pair): Promise<void> {
  const update = 'update sites.yaml --yes --reboot --command "test ! -e /broken; echo once >>/updated"';
  for (const node of [...sites, gtm]) await pair.sh(node, 'touch /run/not-rebooted');
  await pair.sh('db2', 'touch /broken');
  await expectCall(pair, update, { code: 1, says: 'run the same command again' });
  await ask(pair, 'db1', 'create table kept as select 42 as n');
  await pair.sh('db2', 'rm /broken');
  await expectCall(pair, update, { says: 'switch over to db1' });
  for (const node of [...sites, gtm]) await pair.sh(node, 'test ! -e /run/not-rebooted -a "$(cat /updated)" = once');
  await untilHealthy(pair);
}

async function loseFirstSite(pair: Pair): Promise<void> {
  await pair.testbed.power('off', 'db1');
  await untilServing(pair, 'db2');
  expect((await ask(pair, 'db2', 'table kept')) === '42', 'the second site has the commit from its time away');
}

async function operateFromWorkstation(testbed: Testbed): Promise<void> {
  const pair = await bootBareHosts(testbed);
  writeSitesFile(pair, keys);
  await expectRun(pair, { code: 0, says: 'db1 is the primary' });
  await untilHealthy(pair);
  await pauseAndFailOver(pair);
  await pauseOnSite(pair);
  await updateDespiteFailure(pair);
  await expectCall(pair, 'verify sites.yaml --only switchover --plan');
  await loseFirstSite(pair);
  await expectWatchedStatus(pair);
}

export const workstationCases: readonly Case<Testbed>[] = [
  {
    name: 'workstation: a pair of the last release is upgraded site by site under one session, and survives a takeover',
    level: 'release',
    labels: ['data-safety'],
    play: upgradeAndTakeOver,
  },
  {
    name: 'workstation: the sites file serves status, pause, resume, failover, rejoin, switchover and update',
    level: 'full',
    labels: ['data-safety'],
    play: operateFromWorkstation,
  },
];
