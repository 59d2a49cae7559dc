// Witnesses with one file, a pair without witnesses, and an administrator who confirms that a site is off.
import { gtm, put, statusOf, untilServing, untilStandby, type Pair, type SiteNode } from '../../harness/sites/pair.ts';
import {
  cfha,
  operate,
  cutLine,
  failBack,
  freeze,
  isRefused,
  mendLine,
  serverStopped,
  serves,
  stopServer,
  thaw,
  thereAndBack,
  untilBootCheckRefuses,
} from '../../harness/sites/tell.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { sleep } from '../../harness/testbed/processes.ts';
import { expect, staysWhile, waitUntil } from '../../harness/waiting.ts';
import { editConfig, formatConfigCopy, restoreConfig } from './bootstrap/built-pair.ts';
import type { Case } from './cases.ts';

const voterUnit = 'cfha-global-keeper';

async function installWitness(pair: Pair, node: string, fileOf = node): Promise<{ code: unknown; text: string }> {
  const input = await pair.sh('db1', `cfha sites witness file ${addressOf(fileOf)}`);
  put(pair, { node, path: '/root/witness.json', text: input, mode: 0o600 });
  const call = 'cat /root/witness.json | cfha sites witness install 2>&1';
  const { code, stdout } = await pair.on(node, ['sh', '-c', call], { timeoutMs: 90_000 });
  pair.say(stdout);
  return { code, text: stdout };
}

/** Installs a witness by hand, with global.yaml and its own secret. */
async function installWithConfig(pair: Pair, node: string): Promise<void> {
  const secret = await pair.sh('db1', `cfha sites witness-secret ${addressOf(node)}`);
  put(pair, { node, path: '/etc/cfha/witness.secret', text: secret, mode: 0o600 });
  put(pair, { node, path: '/etc/cfha/global.yaml', text: await formatConfigCopy(pair) });
  await pair.sh(node, 'cfha sites install');
}

const oneFile: Case = {
  name: 'witnesses with one file',
  level: 'full',
  gap: 10,
  lossless: true,
  manualSteps: 'witness install',
  play: async (pair) => {
    // db4 becomes a bare host, and db5 is converted.
    for (const node of ['db4', 'db5'])
      await pair.sh(node, `cfha sites witness remove --yes; if systemctl -q is-active ${voterUnit}; then exit 1; fi`);
    await pair.sh('db4', 'rm -r /etc/cfha /var/lib/cfha');
    await installWithConfig(pair, 'db5');
    expect((await installWitness(pair, 'db4', 'db5')).code === 2, 'the file of another witness is refused');
    for (const node of ['db4', 'db5']) expect((await installWitness(pair, node)).code === 0, `${node} is installed`);
    expect((await installWitness(pair, 'db4')).text.startsWith('The witness listens'), 'a second run changes no file');
    const files = await pair.sh('db4', 'stat -c "%a %n" /etc/cfha/*; ls /etc/systemd/system | grep cfha-global');
    expect(files === `600 /etc/cfha/witness.json\n${voterUnit}.service\n`, `one file and one unit: ${files}`);
    const seen = await pair.sh(
      'db4',
      `cd /proc/$(systemctl show -p MainPID --value ${voterUnit}); grep CapEff status; find root/etc root/root -type f`,
    );
    expect(/^CapEff:\s0+\nroot\/etc\/cfha\/witness.json\n$/.test(seen), `the voter is confined: ${seen}`);
    pair.say(
      await pair.sh(
        'db4',
        `systemd-analyze security ${voterUnit} | tail -1; grep VmRSS /proc/$(systemctl show -p MainPID --value ${voterUnit})/status`,
      ),
    );
    // Each new epoch now needs the votes of both.
    await pair.sh(gtm, `systemctl stop ${voterUnit}`);
    await thereAndBack(pair);
    const status = (await pair.on('db1', ['cfha', 'status', '--verbose'])).stdout;
    expect(status.includes('2 of 2 witnesses reach'), `the witnesses test the port: ${status}`);
    await pair.sh(gtm, `systemctl start ${voterUnit}`);
    await pair.sh('db5', 'rm /etc/cfha/global.yaml /etc/cfha/witness.secret');
  },
};

const refuseConfirmation = (pair: Pair, says: string, host = 'db1') =>
  isRefused(pair, { node: 'db2', call: `cfha confirm-off ${host} --yes`, code: 2, says });

async function confirmOff(pair: Pair, node: SiteNode, other: SiteNode): Promise<void> {
  const readEpoch = async () => (await statusOf(pair, node))?.here.epoch ?? NaN;
  const before = await readEpoch();
  pair.say(await operate(pair, node, `confirm-off ${other} --yes`));
  await untilServing(pair, node);
  expect((await readEpoch()) > before, 'the epoch is raised');
}

const withWitnesses: Case = {
  name: 'confirm-off with witnesses',
  level: 'full',
  lossless: false,
  manualSteps: 'switchover, confirm-off, rejoin',
  play: async (pair) => {
    await cutLine(pair, { node: 'db1', to: addressOf('db2') });
    await staysWhile('db1 serves', serves(pair, 'db1'), () => refuseConfirmation(pair, 'db1 holds the lease'));
    await mendLine(pair, 'db1');
    await untilStandby(pair, 'db2');
    pair.say(await operate(pair, 'db2', 'switchover --yes'));
    await untilStandby(pair, 'db1');
    await pair.testbed.power('off', 'db2');
    const isClosed = async () => (await statusOf(pair, 'db1'))?.writable === 'nowhere';
    await staysWhile('no site serves while the lease expires', isClosed, () => sleep(3000));
    await confirmOff(pair, 'db1', 'db2');
    await pair.testbed.power('on', 'db2');
    await untilBootCheckRefuses(pair, 'db2');
    pair.say(await operate(pair, 'db2', 'rejoin db2 --accept-loss --yes'));
    await untilStandby(pair, 'db2');
  },
};

async function installWithoutWitnesses(pair: Pair): Promise<void> {
  const failover = { failures: 2, interval: pair.options.interval, automatic: false };
  for (const node of ['db2', 'db1'] as const) {
    await editConfig(pair, node, { witnesses: undefined, failover });
    await cfha(pair, node, 'install');
  }
  await untilStandby(pair, 'db2');
  const status = (await pair.on('db2', ['cfha', 'status'])).stdout;
  pair.say(status);
  expect(status.includes('db2 takes over only after cfha confirm-off'), 'the status hides that no site takes over');
}

/** Waits until the server runs in that role, and checks for 5 s that no client reaches its port. */
async function staysClosed(pair: Pair, node: SiteNode, role: string): Promise<void> {
  await waitUntil(`${node} is a ${role}`, async () => (await statusOf(pair, node))?.here.server === role, 90);
  await pair.sh(node, 'systemctl is-active cfha-global-watch');
  const connect = ['timeout', '1', 'bash', '-c', `</dev/tcp/${addressOf(node)}/5432`];
  const isClosed = async () => (await pair.on(gtm, connect)).code !== 0;
  await staysWhile(`the gate of ${node} is closed`, isClosed, () => sleep(5000));
  const { here, todo } = (await statusOf(pair, node)) ?? {};
  expect(here?.server === role && todo?.includes('cfha confirm-off') === true, `${node} waits: ${todo}`);
}

const withoutWitnesses: Case = {
  name: 'confirm-off without witnesses',
  level: 'full',
  lossless: false,
  manualSteps: 'confirm-off twice, rejoin, switchover',
  play: async (pair) => {
    await installWithoutWitnesses(pair);
    await refuseConfirmation(pair, 'db2 is not the other site', 'db2');
    await refuseConfirmation(pair, 'its database answers');
    await freeze(pair, 'db1');
    await refuseConfirmation(pair, 'port accepts connections');
    await thaw(pair, 'db1');
    await untilStandby(pair, 'db2');
    await pair.testbed.power('off', 'db1');
    await staysClosed(pair, 'db2', 'standby');
    await isRefused(pair, { node: 'db2', call: 'cfha failover --to db2 --yes', code: 2, says: 'confirm-off db1' });
    await confirmOff(pair, 'db2', 'db1');
    expect(
      (await operate(pair, 'db2', 'confirm-off db1 --yes')).includes('nothing to do'),
      'a second run does nothing',
    );
    // db1 returns as a primary, and cannot learn of the takeover.
    await cutLine(pair, { node: 'db2', to: addressOf('db1') });
    await pair.testbed.power('on', 'db1');
    await staysClosed(pair, 'db1', 'primary');
    await mendLine(pair, 'db2');
    await serverStopped(pair, 'db1');
    // A confirmation counts once. The host of db1 runs now, and reports its stopped database over ssh.
    await stopServer(pair, 'db2');
    await waitUntil('the gate closes', async () => (await statusOf(pair, 'db2'))?.here.gate === 'closed', 30);
    await pair.sh('db2', `systemctl start ${pair.service}`);
    await staysClosed(pair, 'db2', 'primary');
    await pair.sh('db1', 'mv /root/.ssh /root/.ssh.away');
    await refuseConfirmation(pair, 'db1 runs, and does not report');
    await pair.sh('db1', 'mv /root/.ssh.away /root/.ssh');
    await confirmOff(pair, 'db2', 'db1');
    await failBack(pair);
    for (const node of ['db1', 'db2'] as const) await restoreConfig(pair, node);
    for (const node of ['db1', 'db2'] as const) await cfha(pair, node, 'install');
    await untilServing(pair, 'db1');
    await untilStandby(pair, 'db2');
  },
};

export const witnessCases: readonly Case[] = [oneFile, withoutWitnesses, withWitnesses];
