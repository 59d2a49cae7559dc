// IPaddr2, Corosync and Pacemaker's tools, as each Debian release has them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  calculateStallTimes,
  listCorosyncTimeouts,
  listLinkTimers,
} from '../../../region/inventory/corosync-timeouts.ts';
import { buildFirstRingTest, buildSecondRingTest } from '../../../bootstrap/network/port-test.ts';
import { buildDesiredConfiguration } from '../../../bootstrap/cluster/cib/desired-configuration.ts';
import { children } from '../../../lib/pacemaker/cib/element.ts';
import { hasFailed } from '../../../lib/pacemaker/cib/operations.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { parseCluster, parseNodesAttributes, queryCibArgv, queryNodesArgv } from '../../../lib/pacemaker/cib/state.ts';
import { calculateStallTolerance } from '../../../lib/pacemaker/corosync/stall.ts';
import { isVirtualIp } from '../../../lib/pacemaker/layout/region-vips.ts';
import { root as checkout } from '../../harness/checkout.ts';
import { inEachRelease, type Release } from '../../harness/platforms/in-release.ts';
import type { Case } from '../../harness/suite/case.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { aContext } from '../../unit/bootstrap/pretend-hosts.ts';

const { spec, layout } = aContext();

const addDevice = (device: string, address: string): string =>
  `ip link add ${device} up type veth peer name peer-${address}; ip link set peer-${address} up
  ip address add ${address}/24 dev ${device}`;

async function startVirtualIp({ run, shell }: Release): Promise<void> {
  const { attributes = {} } = buildDesiredConfiguration(spec, layout).resources.find(isVirtualIp) ?? {};
  const parameters = Object.entries(attributes).map(([name, value]) => `OCF_RESKEY_${name}=${value}`);
  const agent = ['env', 'OCF_ROOT=/usr/lib/ocf', ...parameters, '/usr/lib/ocf/resource.d/heartbeat/IPaddr2'];
  for (const device of ['bond0.1234', 'enp175s0f0np0.7']) {
    await shell(`mkdir -p /run/resource-agents; ${addDevice(device, '10.77.0.11')}`);
    for (const action of ['start', 'monitor', 'stop']) {
      const { code, stderr } = await run([...agent, action]);
      assert.equal(code, 0, `${action} on ${device}: ${stderr}`);
      assert.equal(
        (await shell(`ip -o address show ${device}`)).includes(`${String(attributes['ip'])}/`),
        action !== 'stop',
      );
    }
    await shell(`ip link delete ${device}`);
  }
}

const formatSection = (name: string, ...lines: readonly string[]): string => [`${name} {`, ...lines, '}\n'].join('\n');

/** As bootstrap leaves it: without the token timeout, which is Corosync's default. */
function formatCorosyncConf(): string {
  const timers = Object.entries(listLinkTimers(spec)).map(([name, value]) => `knet_${name}: ${value}`);
  const links = [0, 1].map((n) => formatSection('interface', `linknumber: ${n}`, ...timers));
  const nodes = [1, 2].map((n) =>
    formatSection('node', `nodeid: ${n}`, `name: db${n}`, `ring0_addr: 10.77.0.1${n}`, `ring1_addr: 10.88.0.1${n}`),
  );
  const consensus = `consensus: ${String(listCorosyncTimeouts(spec).consensus)}`;
  return [
    formatSection('system', 'sched_rr: no', 'move_to_root_cgroup: no'),
    formatSection('totem', 'version: 2', 'cluster_name: dc1', consensus, ...links),
    formatSection('nodelist', ...nodes),
  ].join('');
}

async function runCorosync({ root, run, shell }: Release): Promise<void> {
  writeFileSync(join(root, 'etc/corosync/corosync.conf'), formatCorosyncConf());
  await shell(`${addDevice('ring0', '10.77.0.11')}; ${addDevice('ring1', '10.88.0.11')}; corosync -f >/log 2>&1 &`);
  await waitUntil('Corosync answers', async () => (await run(['corosync-cfgtool', '-s'])).code === 0, 60);
  const bound = await shell('ss -Hlun');
  const rings = { '10.77.0.11': buildFirstRingTest(spec), '10.88.0.11': buildSecondRingTest(spec.nodes) };
  for (const [address, { ports }] of Object.entries(rings))
    assert.ok(bound.includes(`${address}:${String(ports.find(({ kind }) => kind === 'udp')?.port)} `), bound);
  const read = async (key: string): Promise<number> =>
    Number((await shell(`corosync-cmapctl -g ${key}`)).split('=')[1]);
  const tolerance = calculateStallTolerance({
    token: await read('runtime.config.totem.token'),
    consensus: await read('runtime.config.totem.consensus'),
    pingInterval: await read('runtime.config.totem.interface.0.knet_ping_interval'),
    pongCount: await read('totem.interface.0.knet_pong_count'),
  });
  assert.equal(tolerance, calculateStallTimes(spec).survived);
}

/** The recorded region, in the words that Pacemaker 2.0 knows too. */
export const recordedCib = readFileSync(join(checkout, 'test/recordings/cibadmin/2.1.5/region.xml'), 'utf8')
  .replace(/validate-with="[^"]*"/, 'validate-with="pacemaker-3.4"')
  .replace(/crm_feature_set="[^"]*"/, 'crm_feature_set="3.4.0"')
  .replaceAll('role="Promoted"', 'role="Master"');

const writeRecordedCib = ({ root }: Release): void => writeFileSync(join(root, 'cib.xml'), recordedCib);

async function queryCib(release: Release): Promise<void> {
  writeRecordedCib(release);
  const query = (argv: readonly string[]) => release.run(argv, { env: { CIB_file: '/cib.xml' } });
  assert.equal(parseCluster(await query(queryCibArgv), 'postgresql').nodes['db1']?.role, 'Promoted');
  assert.deepEqual(Object.keys(parseNodesAttributes(await query(queryNodesArgv('db2')))), ['db1', 'db2']);
}

async function failMonitor(release: Release): Promise<void> {
  writeRecordedCib(release);
  for (const code of [7, 9]) {
    const injection = `--op-inject postgresql_monitor_3000@db1=${code}`;
    const cib = await release.shell(`crm_simulate -x /cib.xml ${injection} --save-input /failed >&2; cat /failed`);
    const states = children(parseCib(cib).status, 'node_state');
    const failed = states.filter((state) => hasFailed(state, 'postgresql', ['0', '8']));
    assert.deepEqual(
      failed.map(({ attributes }) => attributes['uname']),
      ['db1'],
    );
  }
}

const contracts = {
  'IPaddr2 runs the virtual IP on devices with names of 10 and 15 characters': startVirtualIp,
  'Corosync binds the ports that the preflight tests, and runs with the timers of the promised stall': runCorosync,
  'cibadmin answers the queries of the agent': queryCib,
  'a recurring monitor that Pacemaker records as failed counts as a failure': failMonitor,
};

export const clusterStackCases: readonly Case<unknown>[] = Object.entries(contracts).flatMap(([name, play]) =>
  inEachRelease(name, 'full', play),
);
