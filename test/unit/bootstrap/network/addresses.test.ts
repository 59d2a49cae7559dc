// Where the addresses and names of a region file are used.
import { describe, expect, it } from '@jest/globals';
import { findPrimary } from '../../../../bootstrap/cluster/health-goals.ts';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { listPortOpenings } from '../../../../bootstrap/network/port-openings.ts';
import { listRouteFiles } from '../../../../bootstrap/network/routes.ts';
import { listFenceDevices } from '../../../../region/inventory/fence-devices.ts';
import { portTestCall } from '../../../../bootstrap/network/port-exchange.ts';
import { buildFirstRingTest } from '../../../../bootstrap/network/port-test.ts';
import { buildCallCommand, parseCallAnswer } from '../../../../lib/host/node-calls/call.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { asRoot } from '../../skipping.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { answerCall } from '../pretend-calls.ts';
import { aFile, aContext, aSpec, PretendHosts } from '../pretend-hosts.ts';
import { inIpv6, withNames } from '../pretend-addresses.ts';

const six = aSpec(inIpv6);
const both = aSpec({ ...aFile, vip: { ...aFile.vip, more: [inIpv6.vip] } });

/** The lines for replication. */
const standbyLines = (spec: typeof six) =>
  formatNewAccessFile(spec)
    .split('\n')
    .filter((line) => line.includes(' replicator '))
    .map((line) => line.split(' ')[3]);

describe('a region with IPv6 addresses alone', () => {
  it('is built, and needs nothing afterwards', async () => {
    const context = aContext(six);
    const hosts = new PretendHosts(context);
    const commands: string[] = [];
    const { act } = hosts;
    hosts.act = (command) => {
      commands.push(command.run.join(' '), command.input ?? command.inputFrom?.toInput?.(answerCall(null)) ?? '');
      return act(command);
    };
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done' });
    expect(commands).toContain(
      'pcs cluster setup dc1 db1 addr=fd00:77::11 db2 addr=fd00:77::12 totem consensus=1200 --force',
    );
    expect(commands.join('\n')).toMatch(/"conninfo":"host=fd00:77::11 port=5432/);
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ executed: 0 });
  });

  it('admits standbys from the whole network: a host has several addresses in it', () => {
    expect(standbyLines(six)).toEqual(['fd00:77::100/128', 'fd00:77::/64']);
    expect(standbyLines(aSpec())).toEqual(['10.77.0.11/32', '10.77.0.12/32', '10.77.0.100/32']);
    expect(standbyLines(both)).toEqual(['10.77.0.11/32', '10.77.0.12/32', '10.77.0.100/32', 'fd00:77::/64']);
    const rings = six.nodes.map((node, i) => ({ ...node, second_address: `fd00:88::1${String(i + 1)}` }));
    expect(standbyLines({ ...six, nodes: rings })).toEqual([
      'fd00:77::100/128',
      'fd00:77::/64',
      'fd00:88::11/128',
      'fd00:88::12/128',
    ]);
  });

  it('keeps a former primary from waiting for a connection to itself', () => {
    expect(aContext(six).accessFile.content).toContain('host replication replicator fd00:77::100/128 reject');
    const { resources } = buildDesiredConfiguration(six, aContext(six).layout);
    expect(resources.at(-1)?.attributes['primary_conninfo_opt']).toContain('tcp_user_timeout=10000');
  });

  it('opens its ports for the same networks, and Corosync’s for its addresses alone', () => {
    expect(listPortOpenings(six).map(({ from }) => from)).toEqual([
      ['fd00:77::/64'],
      ['fd00:77::11', 'fd00:77::12'],
      ['fd00:77::/64'],
      ['fd00:77::/64'],
    ]);
    expect(listPortOpenings(both).map(({ from }) => from)).toEqual([
      ['10.77.0.11', '10.77.0.12'],
      ['10.77.0.11', '10.77.0.12'],
      ['10.77.0.11', '10.77.0.12'],
      ['10.77.0.11', '10.77.0.12', '10.77.0.100', 'fd00:77::/64', '10.77.0.0/24'],
    ]);
  });

  it('has virtual IPs that no node uses for its own connections', () => {
    const { resources } = buildDesiredConfiguration(both, aContext(both).layout);
    expect(resources.filter(({ agent }) => agent.endsWith('IPaddr2')).map(({ attributes }) => attributes)).toEqual([
      { ip: '10.77.0.100', cidr_netmask: '24' },
      { ip: 'fd00:77::100', cidr_netmask: '64', preferred_lft: '0', arp_bg: 'true', nodad: 'true' },
    ]);
    const old = buildDesiredConfiguration(both, { ...aContext(both).layout, vipSupportsNodad: false }).resources;
    expect(old.find(({ id }) => id === 'pgvip-2')?.attributes['nodad']).toBeUndefined();
  });

  it('gives an address in brackets to fence agents that make a URL of it', () => {
    const optionsOf = (agent: string) =>
      listFenceDevices({ ...six, fencing: { ...six.fencing, agent } })[0]?.options['ip'];
    expect(['fence_vmware_soap', 'fence_ipmilan'].map(optionsOf)).toEqual(['[fd00:77::1]', 'fd00:77::1']);
    expect(listFenceDevices(aSpec())[0]?.options['ip']).toBe('10.77.0.1');
  });

  asRoot.it('tests its ports with sockets of that family', async () => {
    const request = { rings: [buildFirstRingTest(six)], name: 'db1', token: 'x', seconds: 0 };
    const { argv, input } = buildCallCommand(portTestCall, request);
    const network = 'ip link set lo up; for n in 11 12; do ip address add "fd00:77::$n" dev lo nodad; done; exec "$@"';
    const result = await localExec({ argv: ['unshare', '--net', 'sh', '-ec', network, 'sh', ...argv], input });
    expect(parseCallAnswer(portTestCall, result).map(({ state }) => state)).toEqual(['refused', 'refused', 'refused']);
  });

  it('has routes of either family', () => {
    const routes = [
      { to: 'fd01::/64', via: 'fd00:77::1' },
      { to: '10.1.0.0/16', via: '10.77.0.1' },
    ];
    const [node] = aSpec({ nodes: [{ ...aFile.nodes[0], routes }, aFile.nodes[1]] }).nodes;
    expect(node && listRouteFiles(node)[0]?.content).toContain(
      'ip route replace fd01::/64 via fd00:77::1 proto static\nip route replace 10.1.0.0/16 via 10.77.0.1 proto static\n',
    );
  });
});

describe('names of nodes', () => {
  it('are compared without their case: the CIB’s may be spelled in another way', () => {
    const context = aContext(aSpec(withNames(['DB1.example.com', 'DB2'])));
    const attributes = { reboot: { 'postgresql-status': 'PRI' }, forever: {} };
    const status = { nodes: { 'db1.example.com': { attributes } }, quorate: true, fencing: true };
    const facts = { hosts: { 'DB1.example.com': { cluster: { status } } } } as unknown as PretendHosts['facts'];
    expect(findPrimary(context, facts)).toBe('DB1.example.com');
  });

  it('of fence devices are those of the nodes', () => {
    const spec = aSpec({ ...withNames(['DB1', 'DB2']), fencing: aFile.fencing });
    expect(listFenceDevices(spec)).toMatchObject([{ nodes: ['DB1', 'DB2'], machines: { DB1: 'dc1-db1-vm' } }]);
  });
});
