// What `cfha verify --static` reads on a node. The cluster's programs are simulated.
import { expect, test } from '@jest/globals';
import { userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { serveUnitName } from '../../../status/serve/systemd-unit.ts';
import { queryClock } from '../../../verify/static/clock.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { readClusterSoftware } from '../../../status/collect/inspection/cluster-software.ts';
import { inspectCopyCall } from '../../../status/collect/inspection/files.ts';
import { listExclusiveNetworks, readOperatingSystem } from '../../../status/collect/inspection/operating-system.ts';
import { inspectNode } from '../../../verify/static/inspection.ts';
import { querySeconds } from '../../../watcher/measure/fencing/device-test.ts';
import { testDevices } from '../../../watcher/measure/once.ts';
import { facts, recorded } from '../verify/pretend-nodes.ts';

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
  expect(found).toMatchObject({ endpointUser: 'health', watcher: 'report-only', runsSbd: false });
  expect([found.versions, found.corosync, found.brokenLinks, found.units]).toEqual([
    { agent: '', cfha: '', pacemaker: '2.1.5', corosync: '3.1.7' },
    { 'runtime.config.totem.token': '3000' },
    [{ id: '2', up: false, state: 'disconnected' }],
    [{ name: 'pacemaker.service', isEnabled: true }],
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

test('the links of Corosync 3.0 are read', async () => {
  const links = '\t\tnodeid  1:\tlink enabled:1\tlink connected:1\n\t\tnodeid  2:\tlink enabled:1\tlink connected:0\n';
  const found = await readClusterSoftware(printing({ 'corosync-cfgtool': links }), 'ocf:none:pgsql');
  expect(found.brokenLinks).toMatchObject([{ id: '2' }]);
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
    isClockSynchronised: false,
    container: 'lxc',
    ipc: { uid: 26, isRemoved: true },
    interfaces: [{ device: 'eth0', mac: '02:77', addresses: [{ address: '10.0.0.1', prefix: 24 }] }],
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

test('only fence devices with different addresses are asked at the same time', async () => {
  const events: string[] = [];
  const exec: Exec = async ({ input = '' }) => {
    const code = /^login=(.*)/m.exec(input)?.[1] ?? '';
    events.push(`ask ${code}`);
    await sleep(1);
    events.push(`end ${code}`);
    return { code: Number(code), stdout: '', stderr: "Failed: canary\n\nPlease use '-h' for usage\n" };
  };
  const { view } = facts().cib;
  const devices = view.fenceSetup.devices.flatMap((one) =>
    ['a', 'a', 'b'].map((ip, n) => ({
      ...one,
      id: `f${n}`,
      attributes: { ...one.attributes, ip, login: String(n), password: 'canary' },
    })),
  );
  const region = {
    cib: parseCib(recorded),
    view: { ...view, fenceSetup: { ...view.fenceSetup, devices } },
    node: 'db1',
  };
  const tests = await testDevices({ ...region, exec, log: () => undefined, signal: AbortSignal.abort() });
  expect(tests?.devices).toEqual({
    f0: { on: ['db2'] },
    f1: { on: [], failure: { node: 'db2', says: expect.stringContaining('Failed: ***') } },
    f2: { on: [], failure: { node: 'db2', says: expect.stringContaining('the machine is off') } },
  });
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
  const asking = inspectNode({ names: ['db1'], run }, 'db1', { cib: { ...cib, view }, cibText: recorded });
  await expect(asking).rejects.toThrow('the output of the host is incomplete');
  expect(limitMs).toBeGreaterThan(6 * querySeconds * 1000);
});

test('a clock that is a minute ahead is measured within its error', async () => {
  const run = () => Promise.resolve({ code: 0, stdout: `${timeOfDayMs() + 60_000}000000\n`, stderr: '' });
  const { clockMs, clockErrorMs } = await queryClock({ run }, 'db1');
  expect(Math.abs(clockMs - 60_000)).toBeLessThanOrEqual(clockErrorMs + 1);
});

test.each([
  ['test ! -e x && echo \'/a b/%f\' >"%p"', null],
  ['echo first; echo no %f >&2; : >%p', 'restore_command did not restore WAL: no WAL'],
])('restore_command %s is tested', async (command, says) => {
  const tools = { exec: localExec, say: () => undefined };
  const request = { pgdata: '/', tablespaces: [], restore: { user: userInfo().username, command, file: 'WAL' } };
  expect(await inspectCopyCall.run(request, tools)).toMatchObject({ restoreFailure: says });
});
