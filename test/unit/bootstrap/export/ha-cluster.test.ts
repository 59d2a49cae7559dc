import { describe, expect, it } from '@jest/globals';
import { parse } from 'yaml';
import { listHaClusterVariables } from '../../../../bootstrap/export/ha-cluster-variables.ts';
import { formatVariables } from '../../../../bootstrap/export/variables-file.ts';
import { findCibDifferences, listEditCommands } from '../../../../bootstrap/cluster/cib/configuration-differences.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { emptyConfiguration, type Configuration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { selectDialect } from '../../../../lib/pacemaker/dialect.ts';
import { createCibEditor } from '../../../../lib/pacemaker/pcs.ts';
import { cibCommands, corosyncCommand, type RoleVariables } from '../../../suites/ansible/role-commands.ts';
import { aContext, aFile, aSpec, three } from '../pretend-hosts.ts';
import { edit } from '../pretend-pcs.ts';
import { findRefusedVariables } from './argument-specs.ts';

const password = { file: 'password' };
const device = (name: string, level: number, options: object) => ({
  name,
  level,
  agent: 'fence_ipmilan',
  options,
  nodes: ['db1', 'db2'],
});
const regions = {
  'two nodes': aSpec(),
  'three nodes, synchronous': aSpec(three),
  'fencing levels': aSpec({
    fencing: { devices: [device('board', 1, { ip: '10.77.0.2' }), device('plug', 2, { ip: '10.77.0.3' })] },
  }),
  'two rings, more virtual IPs and a quorum device': aSpec({
    nodes: aFile.nodes.map((node, i) => ({ ...node, second_address: `10.78.0.1${String(i + 1)}` })),
    vip: { ...aFile.vip, more: [{ address: '10.77.0.101', prefix: 24 }] },
    quorum: { host: 'witness', address: '10.77.0.9', password },
  }),
};

const print = (spec = aSpec(), dialect = selectDialect({})) =>
  formatVariables(listHaClusterVariables({ spec, layout: aContext(spec).layout, dialect }), spec.region);
const read = (text: string) => parse(text, { version: '1.1' }) as RoleVariables;

const build = (commands: readonly (readonly string[])[]): Configuration => {
  const made = commands.reduce(edit, emptyConfiguration);
  return {
    ...made,
    constraints: made.constraints.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b))),
  };
};

describe('cfha export --ha-cluster', () => {
  it.each(Object.entries(regions))('prints variables that the role knows: %s', (_, spec) => {
    expect(findRefusedVariables(read(print(spec)))).toEqual([]);
  });

  it.each(Object.entries(regions))('describes the CIB that bootstrap pushes: %s', (_, spec) => {
    const { layout, dialect } = aContext(spec);
    const pushed = listEditCommands(
      findCibDifferences(buildDesiredConfiguration(spec, layout), emptyConfiguration),
      createCibEditor('/f', dialect),
    );
    expect(build(cibCommands(read(print(spec))))).toEqual(build(pushed.map((argv) => argv.slice(3))));
  });

  it('keeps a reader from being promoted, and keeps its delay', () => {
    const reader = { name: 'DB3', address: '10.77.0.13', role: 'reader', replay_delay: '1h' };
    const text = print(aSpec({ nodes: [...aFile.nodes, reader] }));
    expect(findRefusedVariables(read(text))).toEqual([]);
    expect(text).toContain('{ name: "cfha-readers", value: "db3:3600" }');
    expect(read(text)).toMatchObject({
      ha_cluster_constraints_location: [{ resource: { role: 'Promoted' }, rule: '#uname eq DB3' }],
    });
  });

  it('describes the nodes of Corosync, with the second ring', () => {
    const given = read(print(regions['two rings, more virtual IPs and a quorum device']));
    const timers = 'ping_interval=200 ping_timeout=1500 pong_count=1';
    expect(corosyncCommand(given, '/f').slice(7).join(' ')).toBe(
      `dc1 db1 addr=10.77.0.11 addr=10.78.0.11 db2 addr=10.77.0.12 addr=10.78.0.12 transport knet link linknumber=0 ${timers} link linknumber=1 ${timers} totem consensus=1200`,
    );
  });

  it.each([
    [{ failover: 'safe' }, {}],
    [{ failover: 'normal' }, { consensus: '1200' }],
    [{ failover: 'fast' }, { token: '1000', consensus: '600' }],
  ])('leaves out the timeouts that bootstrap leaves at their default: %j', (cluster, expected) => {
    const { options } = read(print(aSpec({ cluster }))).ha_cluster_totem;
    expect(Object.fromEntries(options.map(({ name, value }) => [name, value]))).toEqual(expected);
  });

  it('uses the names that older and newer releases of pcs and Pacemaker know', () => {
    expect(print(aSpec(), selectDialect({ pcs: '0.10.8' }))).toContain('{ name: "role", value: "Master" }');
    expect(print(aSpec(), selectDialect({ pacemaker: '3.0.2' }))).toContain(
      '{ name: "fencing-enabled", value: "true" }',
    );
  });

  it('prints no secret, and lists the variables that the administrator defines', () => {
    const options = {
      ip: '10.77.0.1',
      snmp_priv_passwd: 'SECRET',
      secret_key: 'SECRET',
      snmp_priv_passwd_script: '/s',
    };
    const text = print(aSpec({ fencing: { ...aFile.fencing, options } }));
    expect(text).not.toContain('SECRET');
    const listed = [...text.matchAll(/^# {3}(\w+):/gm)].map(([, name]) => name);
    const used = [...text.matchAll(/"\{\{ (\w+) \}\}"/g)].map(([, name]) => name);
    expect(listed).toEqual(['vault_hacluster_password', 'vault_fencing_snmp_priv_passwd', 'vault_fencing_secret_key']);
    expect(used).toEqual(listed);
    expect(text).toContain('{ name: "snmp_priv_passwd_script", value: "/s" }');
  });

  it('keeps text that Ansible would evaluate as it is', () => {
    const text = print(aSpec({ agent: { parameters: { archive_cleanup_command: 'clean {{ x }} %r' } } }));
    expect(text).toContain('value: !unsafe "clean {{ x }} %r"');
  });
});
