// A pair of sites as the reference runs it: no witnesses, a cron job on the second site, and no ssh login as root.
import {
  configText,
  layOut,
  pairOn,
  put,
  sites,
  statusOf,
  untilServing,
  untilStandby,
  type Pair,
} from '../../../harness/sites/pair.ts';
import { cfha, failBack, stopServer } from '../../../harness/sites/tell.ts';
import { say } from '../../../harness/suite/case.ts';
import { onNewTestbeds } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';

const addLimitedUser = `useradd --create-home --password '*' anna
install -D -o anna -m 600 /root/.ssh/authorized_keys /home/anna/.ssh/authorized_keys
echo 'anna ALL=(root) NOPASSWD: /usr/sbin/cfha' >/etc/sudoers.d/anna
echo 'PermitRootLogin no' >/etc/ssh/sshd_config.d/00-root.conf; systemctl reload ssh`;

async function replaceRootLogin(pair: Pair): Promise<void> {
  const text = configText(pair.options).replace('user: root', 'user: anna');
  for (const node of sites) {
    await pair.sh(node, addLimitedUser);
    put(pair, { node, path: '/etc/cfha/global.yaml', text });
  }
  const login = ['ssh', '-o', 'BatchMode=yes', '-o', 'StrictHostKeyChecking=accept-new'];
  const { stderr } = await pair.on('db1', [...login, `anna@${addressOf('db2')}`, 'sudo -n true']);
  expect(stderr.includes('sudo: '), `sudo does not refuse another program than cfha: ${stderr}`);
}

async function installCronDaemon(pair: Pair): Promise<void> {
  await offerPackages(pair.testbed.layout, 'db2', { suite: 'bookworm', names: ['cron'] });
  await pair.sh('db2', 'apt-get -qq update; apt-get -qq -y install cron', { timeoutMs: 600_000 });
}

async function installWithCron(pair: Pair): Promise<void> {
  await cfha(pair, 'db1', 'install');
  await cfha(pair, 'db2', 'install --cron');
  await pair.sh('db2', 'test ! -e /etc/systemd/system/cfha-global-watch.service; systemctl start cron');
  await untilServing(pair, 'db1');
  await cfha(pair, 'db2', 'standby-initialize');
  await untilStandby(pair, 'db2');
}

const query = (sql: string): string => `runuser -u postgres -- psql -XAtqc '${sql}' vmdb_production`;

/** The promotion needs two failed checks, and cron starts one check a minute. */
async function failOverByCron(pair: Pair): Promise<void> {
  await pair.sh('db1', query('create table kept as select 42'));
  await untilStandby(pair, 'db2');
  await stopServer(pair, 'db1');
  await waitUntil('cron has promoted db2', async () => (await statusOf(pair, 'db2'))?.writable === 'here', 600);
  say(await pair.sh('db2', 'cat /var/log/pgsql-standby-check-promote.log'));
}

async function play(testbed: Testbed): Promise<void> {
  // `layOut` expects a third node for the traffic manager.
  await testbed.up({ nodes: 3, say });
  const pair = pairOn(testbed, { guarded: false, interval: 1 }, say);
  // Before `layOut`, which removes packages by force, so that apt refuses to work.
  await installCronDaemon(pair);
  await layOut(pair);
  await replaceRootLogin(pair);
  await installWithCron(pair);
  await failOverByCron(pair);
  await failBack(pair);
  expect((await pair.sh('db1', query('table kept'))) === '42\n', 'the row is lost');
}

await runSuite({
  labels: ['data-safety'],
  cases: [{ name: 'cron promotes the second site, and the failback needs only sudo cfha', level: 'full', play }],
  play: onNewTestbeds('cron'),
});
