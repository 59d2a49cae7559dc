// A file, the answers of `cfha init` and a CIB get the same verdict about a device that answers, but would not fence.
import { describe, expect, it } from '@jest/globals';
import { listFenceDevices } from '../../../../../region/inventory/fence-devices.ts';
import { listFenceDeviceFindings } from '../../../../../bootstrap/preflight/findings/fencing/devices.ts';
import { findFileProblems } from '../../../../../bootstrap/init/answers/answer-problems.ts';
import {
  buildRegionFile,
  questions,
  wordQuestion,
  type Answers,
} from '../../../../../bootstrap/init/answers/questions.ts';
import { regionFileSchema } from '../../../../../region/file/schema.ts';
import { formatHostMap } from '../../../../../lib/pacemaker/fencing/host-map.ts';
import { parseCibFacts } from '../../../../../status/facts/cib-facts.ts';
import { findSharedMachines, findUnsafeFenceOptions } from '../../../../../status/judge/configuration/cluster.ts';
import { aSpec, aSurvey } from '../../../bootstrap/pretend-hosts.ts';
import { editCib, replaceDevices } from './region.ts';

const board = (n: number, options = {}, agent = 'fence_ipmilan') => ({
  name: `board${n}`,
  agent,
  options: { ip: `10.1.1.${n}`, ...options },
  nodes: [`db${n}`],
});
const boards = (options: object, agent?: string) => [1, 2].map((n) => board(n, options, agent));
const shared = (agent: string, options = {}, hosts: object = { db1: 'a', db2: 'b' }) => ({
  name: `for-${Object.keys(hosts).join('-')}`,
  agent,
  options: { ip: '10.1.1.1', ...options },
  hosts,
});

const [safe, sameMachine, unsafeOption] = [
  [],
  ['FENCING_SHARED', 'fencing_distinct'],
  ['FENCING_OPTION_WRONG', 'fencing_options'],
];

it.each<[string, object[], string[]]>([
  ['a board for each node', boards({}), safe],
  ['one board with hosts', [shared('fence_ipmilan')], sameMachine],
  ['one Redfish board with hosts', [shared('fence_redfish')], sameMachine],
  ['one board with nodes', [{ ...board(1, {}, 'fence_ilo5'), nodes: ['db1', 'db2'] }], sameMachine],
  ['a copied address', boards({ ip: '10.1.1.1' }), sameMachine],
  ['boards at two ports of an address', [board(1, { ipport: 6231 }), board(2, { ip: '10.1.1.1', ipport: 6232 })], safe],
  ['boards by port_as_ip', [shared('fence_ipmilan', { port_as_ip: 1 })], safe],
  [
    'an outlet in two devices',
    [shared('fence_apc', {}, { db1: '1,2' }), shared('fence_apc', {}, { db2: '2' })],
    sameMachine,
  ],
  [
    'the same outlet of two strips',
    [shared('fence_apc', {}, { db1: '1' }), shared('fence_apc', { ip: 'b' }, { db2: '1' })],
    safe,
  ],
  ['a cycle', boards({ method: 'Cycle' }), unsafeOption],
  ['a cycle that is never used', boards({ method: 'cycle', pcmk_reboot_action: 'off' }), safe],
  ['Google’s reset', [shared('fence_gce', { method: 'cycle' })], safe],
  ['a user who may only read', boards({ privlvl: 'user' }), unsafeOption],
  ['a missing guest that counts as off', [shared('fence_virsh', { missing_as_off: true })], unsafeOption],
  ['a missing blade that counts as off', [shared('fence_hpblade', { missing_as_off: 1 })], safe],
  ['a query in place of the reboot', boards({ pcmk_reboot_action: 'status' }), unsafeOption],
])('%s', (_, devices, codes) => {
  const spec = aSpec({ fencing: { devices } });
  const resources = listFenceDevices(spec).map(({ name, agent, options, machines, nodes }) => ({
    id: name,
    agent,
    ...options,
    ...(machines ? { pcmk_host_map: formatHostMap(machines) } : { pcmk_host_list: nodes.join(' ') }),
  }));
  const cib = parseCibFacts(editCib(replaceDevices(...resources)), 'postgresql');
  const found = [
    ...listFenceDeviceFindings(spec, [{ ...aSurvey, fenceAgents: {} }]).filter(
      ({ code }) => code !== 'FENCING_GIVES_UP',
    ),
    ...findSharedMachines(cib).map(() => ({ code: 'fencing_distinct' })),
    ...findUnsafeFenceOptions(cib).map(() => ({ code: 'fencing_options' })),
  ];
  expect([...new Set(found.map(({ code }) => code))]).toEqual(codes);
});

describe('cfha init', () => {
  const answer = (agent: string, changes = {}) => {
    const examples = (Object.keys(questions) as (keyof Answers)[]).map((name) => [
      name,
      wordQuestion(name, agent).example,
    ]);
    return { ...Object.fromEntries(examples), agent, ...changes } as Answers;
  };

  it.each([
    ['fence_vmware_rest', {}, ['10.77.0.1 db1,db2 password']],
    ['fence_vmware_rest', { machines: 'db1=a@b db2=c@d' }, ['10.77.0.1 db1,db2 password']],
    ['fence_ipmilan', {}, ['10.1.1.1 db1 password', '10.1.1.2 db2 password']],
    ['fence_redfish', { options: 'ip=10.1.1.1' }, ['10.1.1.1 db1 password', '10.1.1.2 db2 password']],
    ['fence_apc_snmp', {}, ['10.1.1.3 db1,db2 password', '10.1.1.4 db1,db2 password']],
    ['fence_apc', { options: 'ip=strip', machines: 'db1=1 db2=2' }, ['strip db1,db2 password']],
    ['fence_virsh', {}, ['kvm1 db1', 'kvm2 db2']],
    ['fence_aws', { options: 'region=eu-central-1' }, ['db1,db2']],
  ])('writes the devices of %s with %j', (agent, changes, devices) => {
    const answers = answer(agent, changes);
    const file = buildRegionFile(answers);
    expect(findFileProblems(answers, file)).toEqual([]);
    const written = listFenceDevices(regionFileSchema.parse(file)).map(({ options, nodes, hasPassword }) =>
      [options['ip'], nodes.join(), hasPassword ? 'password' : ''].join(' ').trim(),
    );
    expect(written).toEqual(devices);
  });

  it.each([
    ['fence_ipmilan', { options: 'ip=10.1.1.1', machines: 'db1=server1 db2=server2' }, 'a board for each node'],
    ['fence_ipmilan', { machines: 'db1=10.1.1.1 db2=10.1.1.1' }, 'both be fenced by the board at 10.1.1.1'],
    ['fence_ipmilan', { machines: 'db1=10.1.1.1' }, 'no device that can fence db2'],
    ['fence_ipmilan', { machines: 'db1=a db1=b db2=c' }, 'db1 has two values'],
    ['fence_ipmilan', { options: 'method=cycle' }, 'must be onoff'],
    ['fence_apc', { machines: 'db1=1@a db2=2' }, 'needs the option ip'],
  ])('refuses %s with %j', (agent, changes, problem) => {
    const answers = answer(agent, changes);
    expect(findFileProblems(answers, buildRegionFile(answers)).join()).toContain(problem);
  });
});
