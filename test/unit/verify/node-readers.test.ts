// What `cfha verify --static` reads on a node. The cluster's programs are simulated.
import { expect, test } from '@jest/globals';
import { userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { serveUnitName } from '../../../serve/systemd-unit.ts';
import { queryClock } from '../../../verify/static/clock.ts';
import { readNodeFacts } from '../../../verify/static/facts-collection.ts';
import { readClusterSoftware } from '../../../verify/static/readers/cluster-software.ts';
import { testLogin } from '../../../verify/static/readers/logins.ts';
import { listExclusiveNetworks, readOperatingSystem } from '../../../verify/static/readers/operating-system.ts';
import { powerQuerySeconds, readPowerStates } from '../../../verify/static/readers/power-states.ts';
import { restoreTestCall } from '../../../verify/static/readers/restore-test.ts';
import { facts } from './pretend-nodes.ts';

const printing =
  (outputs: Record<string, string>): Exec =>
  ({ argv }) =>
    Promise.resolve({ code: 0, stdout: new Map(Object.entries(outputs)).get(argv[0]) ?? '', stderr: '' });

test('the cluster’s software is read, with the user of the unit that cfha serve installs', async () => {
  const unit = (id: string, state: string, more = '') =>
    `Id=${id}\nActiveState=active\nUnitFileState=${state}\n${more}`;
  const exec = printing({
    pacemakerd: 'Pacemaker 2.1.5\nWritten by Andrew Beekhof\n',
    corosync: "Corosync Cluster Engine, version '3.1.7'\n",
    'corosync-cmapctl': 'runtime.config.totem.token (u32) = 3000\nnodelist.local_node_pos (u32) = 0\n',
    'corosync-cfgtool': 'LINK ID 0 udp\n\t\tnodeid:   1:\tlocalhost\n\t\tnodeid:   2:\tdisconnected\n',
    systemctl: [
      unit(serveUnitName, 'enabled', 'User=health\n'),
      unit('cfha-watcher.service', 'enabled', 'ExecStart={ argv[]=cfha watcher --report-only }\n'),
      unit('pacemaker.service', 'enabled'),
      unit('postgresql-15.service', ''),
    ].join('\n'),
  });
  const found = await readClusterSoftware(exec, 'ocf:none:pgsql');
  expect(found).toMatchObject({ agent: '', healthUser: 'health', watcher: 'report-only', runsSbd: false });
  expect([found.versions, found.corosync, found.links, found.units]).toEqual([
    { pacemaker: '2.1.5', corosync: '3.1.7' },
    { 'runtime.config.totem.token': '3000' },
    [{ to: '2', ok: false, says: 'disconnected' }],
    { 'pacemaker.service': { active: true, enabled: true } },
  ]);
});

test.each([
  ['corosync-cmapctl', (exec: Exec) => readClusterSoftware(exec, 'ocf:none:pgsql')],
  ['systemctl', listExclusiveNetworks],
])('a timeout of %s is not taken for an empty answer', async (program, read) => {
  const exec: Exec = (command) =>
    command.argv[0] === program
      ? Promise.resolve({ code: undefined, stdout: '', stderr: '', failure: 'timed out' })
      : printing({})(command);
  await expect(read(exec)).rejects.toThrow(new RegExp(`^${program}.*timed out`));
});

test('a login that has timed out is reported with that cause', async () => {
  const exec: Exec = () => Promise.resolve({ code: 124, stdout: '', stderr: '' });
  const result = await testLogin(exec, { bindir: '/usr/bin', conninfo: 'user=replicator' }, 'db2');
  expect(result).toEqual({ to: 'db2', ok: false, says: 'no answer within 60 s' });
});

test('the links of Corosync 3.0 are read', async () => {
  const links = '\t\tnodeid  1:\tlink enabled:1\tlink connected:1\n\t\tnodeid  2:\tlink enabled:1\tlink connected:0\n';
  const found = await readClusterSoftware(printing({ 'corosync-cfgtool': links }), 'ocf:none:pgsql');
  expect(found.links).toMatchObject([
    { to: '1', ok: true },
    { to: '2', ok: false },
  ]);
});

test('the operating system is read', async () => {
  const link = {
    ifname: 'eth0',
    link_type: 'ether',
    address: '02:77',
    addr_info: [{ local: '10.0.0.1', prefixlen: 24 }],
  };
  const exec = printing({
    ip: JSON.stringify([link]),
    timedatectl: 'no\n',
    'systemd-detect-virt': 'lxc\n',
    busctl: 'b true\n',
    getent: '10.0.0.2 STREAM db2\n',
  });
  expect(await readOperatingSystem(exec, ['db2'], { name: 'postgres', uid: 26, gid: 26, home: '/' })).toMatchObject({
    synchronised: false,
    container: 'lxc',
    ipc: { uid: 26, removed: true },
    addresses: [{ device: 'eth0', address: '10.0.0.1/24' }],
    macs: { eth0: '02:77' },
    names: { db2: ['10.0.0.2'] },
  });
});

test.each([
  ['', ['a b.network']],
  ['KeepConfiguration = static\n', []],
  ['KeepConfiguration=yes\nKeepConfiguration=dhcp\n', ['a b.network']],
])('a network file with %j', async (text, names) => {
  const networkctl = '  Network File: n/a\n  Network File: /run/systemd/network/a b.network\n';
  const exec = printing({ systemctl: 'active\n', networkctl, 'systemd-analyze': text });
  expect(await listExclusiveNetworks(exec)).toEqual(names);
});

test('a refused login has its reason, and no secret is an argument', async () => {
  const exec: Exec = ({ argv }) => {
    expect(argv.join()).not.toContain('canary');
    return Promise.resolve({ code: 2, stdout: '', stderr: 'FATAL: password\nfailed\n' });
  };
  const found = await testLogin(exec, { bindir: '/b', conninfo: 'password=canary sslpassword=canary' }, 'db2');
  expect(found).toEqual({ to: 'db2', ok: false, says: 'FATAL: password failed' });
});

test('only fence devices with different addresses are asked at the same time', async () => {
  const events: string[] = [];
  const exec: Exec = async ({ input = '' }) => {
    const plug = /^port=(.*)/m.exec(input)?.[1] ?? '';
    events.push(`ask ${plug}`);
    await sleep(1);
    events.push(`end ${plug}`);
    return { code: Number(plug), stdout: '', stderr: "Failed: canary\n\nPlease use '-h' for usage\n" };
  };
  const queries = ['a', 'a', 'b'].map((ip, n) => ({
    device: { id: `f${n}`, agent: 'stonith:fence_x', attributes: { ip, password: 'canary' } },
    node: `db${n}`,
    plug: String(n),
  }));
  expect((await readPowerStates(exec, queries)).map(({ says }) => says)).toEqual([
    'yes',
    'fence_x exited with code 1 for 1: Failed: ***',
    'the device reports 2 as off',
  ]);
  expect(events.slice(0, 3)).toEqual(['ask 0', 'ask 2', 'end 0']);
});

test('the node’s call has time left if every query of a fence device hangs; a cut answer is none', async () => {
  const { cib } = facts();
  const devices = [1, 2, 3].flatMap(() => cib.view.fenceSetup.devices);
  let limitMs = 0;
  const run: Hosts['run'] = (_, { timeoutMs = 0 }) => {
    limitMs = timeoutMs;
    return Promise.resolve({ code: 0, stdout: limitMs > 20_000 ? '{"answer":{' : '1\n', stderr: '' });
  };
  const view = { ...cib.view, fenceSetup: { ...cib.view.fenceSetup, devices } };
  const found = await readNodeFacts({ names: ['db1'], run }, 'db1', { ...cib, view });
  expect(found).toEqual({ name: 'db1', silent: 'the output of the host is incomplete' });
  expect(limitMs).toBeGreaterThan(6 * powerQuerySeconds * 1000);
});

test('a clock that is a minute ahead is measured within its error', async () => {
  const run = () => Promise.resolve({ code: 0, stdout: `${timeOfDayMs() + 60_000}000000\n`, stderr: '' });
  const { clockMs, clockErrorMs } = await queryClock({ run }, 'db1');
  expect(Math.abs(clockMs - 60_000)).toBeLessThanOrEqual(clockErrorMs + 1);
});

test.each([
  ['test ! -e x && echo \'/a b/%f\' >"%p"', 'yes'],
  ['echo first; echo no %f >&2; : >%p', 'restore_command did not restore WAL: no WAL'],
])('restore_command %s is tested', async (command, says) => {
  const tools = { exec: localExec, say: () => undefined };
  expect(await restoreTestCall.run({ user: userInfo().username, command, wal: 'WAL' }, tools)).toMatchObject({ says });
});
