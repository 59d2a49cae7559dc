import { describe, expect, it } from '@jest/globals';
import { formatFirewallScript } from '../../../../bootstrap/network/firewall.ts';
import { listPortOpenings } from '../../../../bootstrap/network/port-openings.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { listRegionFindings } from '../../../../bootstrap/preflight/preflight.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { aContext, aFile, aSpec, aSurvey, PretendHosts } from '../pretend-hosts.ts';
import { listFirewallFindings } from '../../../../bootstrap/preflight/findings/hosts.ts';

const programs = ['nftables', 'iptables', 'firewalld'] as const;
const withFirewall = (program: (typeof programs)[number]) =>
  aSpec({ firewall: { program, administrators: ['192.168.7.0/24'] } });

describe('the firewall', () => {
  it('lets in the nodes, and to PostgreSQL the clients too', () => {
    expect(listPortOpenings(withFirewall('nftables'))).toEqual([
      { protocol: 'tcp', ports: '2224', from: ['10.77.0.11', '10.77.0.12', '192.168.7.0/24'] },
      { protocol: 'udp', ports: '5404-5412', from: ['10.77.0.11', '10.77.0.12'] },
      { protocol: 'tcp', ports: '5404', from: ['10.77.0.11', '10.77.0.12'] },
      { protocol: 'tcp', ports: '5432', from: ['10.77.0.11', '10.77.0.12', '10.77.0.100', '10.77.0.0/24'] },
    ]);
  });

  it('of firewalld has a rule of its family for each address and network', () => {
    const nodes = [
      { name: 'db1', address: 'fd00:77::11' },
      { name: 'db2', address: 'fd00:77::12' },
    ];
    const more = [{ address: '10.77.0.100', prefix: 24 }];
    const postgres = {
      ...aFile.postgres,
      clients: ['10.77.0.0/24'],
      access: [{ database: 'all', role: 'all', address: 'all' }],
    };
    const spec = aSpec({
      nodes,
      vip: { address: 'fd00:77::100', prefix: 64, more },
      postgres,
      firewall: { program: 'firewalld' },
    });
    const added = [
      ...formatFirewallScript(spec, 'firewalld').matchAll(
        /family="(.*?)"><source address="(.*?)".><port port="(.*?)" protocol="(.*?)".><accept/g,
      ),
    ];
    expect(added.map((match) => match.slice(1).join(' '))).toEqual([
      'ipv4 10.77.0.100 5432 tcp',
      'ipv4 10.77.0.0/24 5432 tcp',
      'ipv4 0.0.0.0/0 5432 tcp',
      'ipv6 fd00:77::/64 2224 tcp',
      'ipv6 fd00:77::11 5404-5412 udp',
      'ipv6 fd00:77::12 5404-5412 udp',
      'ipv6 fd00:77::/64 5404 tcp',
      'ipv6 fd00:77::/64 5432 tcp',
      'ipv6 ::/0 5432 tcp',
    ]);
  });

  it.each(programs)('is a script of %s that a shell can read', async (program) => {
    const result = await localExec({ argv: ['sh', '-n'], input: formatFirewallScript(withFirewall(program), program) });
    expect(result).toMatchObject({ code: 0, stderr: '' });
  });

  it.each(programs)('of %s is put into force by a goal that then holds', async (program) => {
    const context = aContext(withFirewall(program));
    const hosts = new PretendHosts(context);
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ ended: 'done' });
    expect(hosts.story).toContain('db2: activate the firewall rules');
    expect(await reachGoals(listGoals(context), hosts.facts, hosts)).toMatchObject({ executed: 0 });
    hosts.host('db2').firewall = false;
    hosts.story.length = 0;
    await reachGoals(listGoals(context), hosts.facts, hosts);
    expect(hosts.story).toEqual([
      'db2: reload systemd',
      'db2: enable the firewall rules at boot',
      'db2: activate the firewall rules',
    ]);
  });

  it.each([
    ['firewalld', '1.3.3', []],
    ['firewalld', undefined, ['FIREWALL_DIFFERS']],
    ['firewalld', '0.8.2', ['SYSTEM_TOO_OLD']],
    ['nftables', '2.3.1', ['FIREWALL_DIFFERS']],
    ['nftables', undefined, []],
  ] as const)('%s is compared with a running firewalld %s', (program, firewalld, codes) => {
    const survey = { ...aSurvey, programs: ['firewall-cmd'], firewalld };
    expect(listFirewallFindings('db1', survey, withFirewall(program)).map(({ code }) => code)).toEqual(codes);
  });

  it('that is not asked for is left alone', async () => {
    const hosts = new PretendHosts(aContext());
    await reachGoals(listGoals(aContext()), hosts.facts, hosts);
    expect(
      hosts.story
        .filter((line) => /rules|systemd\/|firewall/.test(line))
        .filter((line) => !/access|watcher|fence agents|Pacemaker’s unit/.test(line)),
    ).toEqual([]);
  });

  it('that is asked for may be closed before', () => {
    const port = { kind: 'udp', port: 5405, of: 'Corosync' } as const;
    const ports = { db1: [{ to: 'db2', port, state: 'silent' }] } as const;
    const told = (spec = aSpec()) => {
      const context = aContext(spec);
      return listRegionFindings(context, { facts: new PretendHosts(context).facts, probes: {}, ports }).map(
        ({ code }) => code,
      );
    };
    expect(told()).toEqual(['PORT_CLOSED']);
    expect(told(withFirewall('nftables'))).toEqual([]);
  });
});
