import { describe, expect, it } from '@jest/globals';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import { listFencingLevels } from '../../../../region/inventory/fence-devices.ts';
import { listFenceDeviceFindings } from '../../../../bootstrap/preflight/findings/fencing/devices.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { endsTheSame } from '../../bootstrap/killed-anywhere.ts';
import { aContext, aFile, aSpec, aSurvey, metadata, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

const board = (node: string, ip: string) => ({
  name: `ipmi-${node}`,
  agent: 'fence_ipmilan',
  options: { ip, username: 'root', lanplus: 1 },
  password: { file: 'ipmi.password' },
  nodes: [node],
});
const vcenter = {
  name: 'vcenter',
  level: 2,
  agent: 'fence_vmware_soap',
  options: aFile.fencing.options,
  password: { file: 'fencing.password' },
  hosts: aFile.fencing.hosts,
};
const several = { fencing: { devices: [board('db1', '10.1.1.1'), board('db2', '10.1.1.2'), vcenter] } };
const spec = aSpec(several);
const context = aContext(spec);
const run = (hosts: PretendHosts, of = context) => reachGoals(listGoals(of), hosts.facts, hosts);
const path = (file: object) => findConsistencyProblems({ ...aFile, ...file }).map((one) => one.path);

describe('the ids of the resources', () => {
  const more = [{ address: '10.77.0.101', prefix: 24 }];
  const named = (name: string) => ({ fencing: { devices: [{ ...vcenter, name }] } });
  it.each([
    ['cluster.resources.clone', { cluster: { resources: { clone: 'postgresql' } } }],
    ['vip.more[0]', { vip: { ...aFile.vip, more }, cluster: { resources: { clone: 'pgvip-2' } } }],
    ['fencing', { cluster: { resources: { vip: 'fencing' } } }],
    ['fencing.devices[0].name', named('pgvip')],
  ])('%s differs from the others', (expected, file) => expect(path(file)).toEqual([expected]));

  it('may be those of a cluster that was built by hand', () =>
    expect(path({ cluster: { resources: { clone: 'postgresql-ms', replication_vip: 'pgvip' } } })).toEqual([]));
});

describe('several fence devices', () => {
  it('are tried level after level, for each node its own', () => {
    expect(listFencingLevels(spec)).toEqual([
      { target: 'db1', index: '1', devices: 'ipmi-db1' },
      { target: 'db1', index: '2', devices: 'vcenter' },
      { target: 'db2', index: '1', devices: 'ipmi-db2' },
      { target: 'db2', index: '2', devices: 'vcenter' },
    ]);
    expect(listFencingLevels(aSpec())).toEqual([]);
    expect(listFencingLevels(aSpec({ fencing: { devices: several.fencing.devices.slice(0, 2) } }))).toEqual([]);
  });

  it('of one level must all succeed, as two power supplies of one machine', () => {
    const pdu = (name: string) => ({ name, agent: 'fence_apc', options: { ip: name }, hosts: { db1: '4', db2: '5' } });
    expect(listFencingLevels(aSpec({ fencing: { devices: [pdu('pdu-a'), pdu('pdu-b')] } }))).toEqual([
      { target: 'db1', index: '1', devices: 'pdu-a,pdu-b' },
      { target: 'db2', index: '1', devices: 'pdu-a,pdu-b' },
    ]);
  });

  it('are configured with their machines or their nodes, and their passwords in files of their own', () => {
    const { resources } = buildDesiredConfiguration(spec, context.layout);
    expect(resources.filter(({ agent }) => agent.startsWith('stonith:'))).toMatchObject([
      { id: 'ipmi-db1', attributes: { pcmk_host_list: 'db1', password_script: '/etc/cfha/fencing-ipmi-db1-password' } },
      { id: 'ipmi-db2', attributes: { pcmk_host_list: 'db2', pcmk_host_check: 'static-list' } },
      { id: 'vcenter', attributes: { pcmk_host_map: 'db1:dc1-db1-vm;db2:dc1-db2-vm' } },
    ]);
    expect(context.secretFiles.map(({ path: file }) => file)).toContain('/etc/cfha/fencing-vcenter.password');
  });

  it('are configured by goals, killed anywhere, to the same end; a second run executes nothing', async () => {
    const whole = new PretendHosts(context);
    expect(await run(whole)).toMatchObject({ ended: 'done' });
    expect(await run(whole)).toMatchObject({ ended: 'done', executed: 0 });
    await endsTheSame(whole, () => new PretendHosts(context), run);
  });

  it('get a changed level corrected, and no other', async () => {
    const hosts = new PretendHosts(context);
    await run(hosts);
    const own = { target: 'db1', index: '7', devices: 'sbd' };
    const wrong = listFencingLevels(spec).map((one) =>
      one.target === 'db2' && one.index === '2' ? { ...one, devices: 'x' } : one,
    );
    hosts.configure({ levels: [...wrong, own] });
    hosts.story.length = 0;
    expect(await run(hosts)).toMatchObject({ ended: 'done' });
    expect(hosts.story.filter((line) => line.includes('change the copy'))).toEqual([
      'db1: change the copy: stonith level remove',
      'db1: change the copy: stonith level add',
    ]);
    expect(await run(hosts)).toMatchObject({ executed: 0 });
  });
});

describe('devices in the file', () => {
  it.each<[string, object, string[]]>([
    ['in short', {}, []],
    ['as a list', several, []],
    [
      'in both forms',
      { fencing: { ...aFile.fencing, ...several.fencing } },
      ['fencing.agent', 'fencing.options', 'fencing.password', 'fencing.hosts'],
    ],
    [
      'with a power-on by a watcher that is off',
      { fencing: { ...aFile.fencing, power_on: 'watcher' }, cluster: { watcher: false } },
      ['fencing.power_on'],
    ],
    ['in neither', { fencing: { delay: 5 } }, ['fencing.agent', 'fencing.password', 'fencing.hosts']],
    ['that leave a node out', { fencing: { devices: [board('db1', '10.1.1.1')] } }, ['fencing.devices']],
    ['for a stranger', { fencing: { devices: [board('db9', '10.1.1.1'), vcenter] } }, ['fencing.devices[0].nodes']],
    ['of one name', { fencing: { devices: [vcenter, vcenter] } }, ['fencing.devices[1].name']],
    ['with machines and nodes', { fencing: { devices: [{ ...vcenter, nodes: ['db1'] }] } }, ['fencing.devices[0]']],
    [
      'with one outlet for two',
      { fencing: { devices: [{ ...vcenter, hosts: { db1: '1,2', db2: '2,3' } }] } },
      ['fencing.devices[0].hosts.db2'],
    ],
    [
      'with one machine for two',
      { fencing: { devices: [{ ...vcenter, hosts: { db1: 'a', db2: 'a' } }] } },
      ['fencing.devices[0].hosts.db2'],
    ],
  ])('%s are checked', (_, file, expected) => expect(path(file)).toEqual(expected));
});

describe('the options of a device', () => {
  const surveys = [
    {
      ...aSurvey,
      fenceAgents: { fence_ipmilan: metadata('fence_ipmilan'), fence_vmware_soap: metadata('fence_vmware_soap') },
    },
  ];
  const told = (options: object, agent = 'fence_vmware_soap') => {
    const one = aSpec({ fencing: { devices: [{ ...vcenter, agent, options, hosts: { db1: 'one' } }] } });
    return listFenceDeviceFindings(one, surveys).map((report) =>
      'option' in report ? `${report.code} ${report.option}` : report.code,
    );
  };
  it.each<[string, object, string[]]>([
    ['that are right', { ip: 'vc', username: 'cfha', ssl: 'on', login_timeout: 5 }, []],
    ['by their former names', { ipaddr: 'vc', login: 'cfha' }, []],
    [
      'with - for _, which pcs refuses',
      { ip: 'vc', username: 'cfha', 'login-timeout': 5 },
      ['FENCING_OPTION_WRONG login-timeout'],
    ],
    ['that allow more time than Pacemaker', { ip: 'vc', username: 'x', power_timeout: 31 }, ['FENCING_GIVES_UP']],
    ['that raise both timeouts', { ip: 'vc', username: 'x', power_timeout: 60, pcmk_reboot_timeout: '2min' }, []],
    ['of Pacemaker', { ip: 'vc', username: 'cfha', pcmk_delay_max: '5s' }, []],
    ['that are missing', { ip: 'vc' }, ['FENCING_OPTION_WRONG username']],
    ['that the agent does not have', { ip: 'vc', username: 'x', colour: 'blue' }, ['FENCING_OPTION_WRONG colour']],
    ['that are no number', { ip: 'vc', username: 'x', login_timeout: 'soon' }, ['FENCING_OPTION_WRONG login_timeout']],
    ['that are neither on nor off', { ip: 'vc', username: 'x', ssl: 'perhaps' }, ['FENCING_OPTION_WRONG ssl']],
  ])('%s', (_, options, expected) => expect(told(options)).toEqual(expected));

  it('that may be chosen from a few', () => {
    expect(told({ ip: 'x', auth: 'rot13' }, 'fence_ipmilan')).toEqual(['FENCING_OPTION_WRONG auth']);
    expect(told({ ip: 'x', auth: 'md5', privlvl: 'OPERATOR' }, 'fence_ipmilan')).toEqual([]);
  });

  it('that make one of two nodes wait are no race', () => {
    const race = (options: object) =>
      listFenceDeviceFindings(aSpec({ fencing: { ...aFile.fencing, delay: 0, options } }), []).map(({ code }) => code);
    expect(race({})).toEqual(['FENCE_RACE']);
    expect(race({ pcmk_delay_max: '10s' })).toEqual([]);
  });
});
