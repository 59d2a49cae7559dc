// The real fence agents, called as the preflight, verify and the watcher call them. The vCenter is simulated.
import assert from 'node:assert/strict';
import { buildFenceProbe, probeFenceDevices } from '../../../../bootstrap/fencing/device-probe.ts';
import {
  listDeviceAnswerFindings,
  listFenceDeviceFindings,
} from '../../../../bootstrap/preflight/findings/fencing/devices.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { listPowerQueries } from '../../../../lib/pacemaker/fencing/device.ts';
import { parseFenceMetadata } from '../../../../lib/pacemaker/fencing/metadata.ts';
import type { PlacedDevice } from '../../../../lib/pacemaker/fencing/setup.ts';
import { slowAgents } from '../../../../lib/pacemaker/fencing/timeout.ts';
import { queryPower } from '../../../../operate/roles/confirm-off/power-query.ts';
import { endSuspensionArgv } from '../../../../watcher/act/fencing/suspended-machine.ts';
import { inEachRelease, type Release } from '../../../harness/platforms/in-release.ts';
import type { Machine, Power } from '../../../harness/testbed/vcenter/inventory.ts';
import { withVcenter } from '../../../harness/testbed/vcenter/stand-alone.ts';
import { aContext, aFile, aSpec, aSurvey } from '../../../unit/bootstrap/pretend-hosts.ts';
import { findShape } from '../../../../lib/pacemaker/fencing/power/shape.ts';

function describeMachine(n: number, name: string, power: Power): Machine {
  return {
    id: `vm-${n}`,
    name,
    power,
    uuid: `42370000-0000-0000-0000-00000000000${n}`,
    path: `/DC 1/vm/${name}`,
    node: '',
  };
}

const first = describeMachine(1, `DB 1's "new" (prod)`, 'on');
const second = describeMachine(2, 'DB 2', 'on');
const oldCopy = describeMachine(3, 'db1', 'off');
const inventory = { user: 'ops\\cfha', password: 'pass word', machines: [first, second, oldCopy] };
const options = {
  ip: '127.0.0.1',
  username: inventory.user,
  ssl_insecure: '1',
  login_timeout: '60',
  shell_timeout: '60',
};

/** Returns the codes of the preflight's findings. */
async function probe(release: Release, fencing: object, password: string): Promise<readonly string[]> {
  const usual = aContext(aSpec({ fencing: { ...aFile.fencing, agent: 'fence_vmware_rest', options, ...fencing } }));
  const context = { ...usual, passwords: { ...usual.passwords, fencing: { fencing: password } } };
  const exec: Exec = ({ argv, input = '' }) => release.run(argv, { input });
  const answers = await probeFenceDevices(buildFenceProbe(context), exec);
  assert.notEqual(answers.length, 0);
  return listDeviceAnswerFindings(context, 'db1', answers).map(({ code }) => code);
}

async function probeMachines(release: Release): Promise<void> {
  const hosts = { db1: first.name, db2: second.name };
  const password = '"in quotes"';
  const tasks = await withVcenter(release, { ...inventory, password }, async () => {
    assert.deepEqual(await probe(release, { hosts }, password), []);
    assert.deepEqual(
      await probe(release, { agent: 'fence_vmware_soap', hosts: { db1: first.uuid, db2: second.path } }, password),
      [],
    );
    assert.deepEqual(await probe(release, { hosts: { db1: 'absent', db2: oldCopy.name } }, password), [
      'FENCING_MACHINE_WRONG',
      'FENCING_MACHINE_OFF',
    ]);
    assert.deepEqual(await probe(release, { hosts }, 'wrong'), ['FENCE_DEVICE_FAILED']);
  });
  assert.deepEqual(tasks, []);
}

function describeDevice(agent: string, attributes: PlacedDevice['attributes']): PlacedDevice {
  return { id: 'device', agent: `stonith:${agent}`, attributes, disabled: false, bans: {}, ownConstraints: [] };
}

async function verifyDevicesBuiltByHand(release: Release): Promise<void> {
  const devices = [
    describeDevice('fence_kdump', { pcmk_host_list: 'db1 db2' }),
    describeDevice('fence_vmware_rest', { ...options, password: 'lrm://', plug: first.name, pcmk_host_list: 'db1' }),
  ];
  const reader = new URL('../../../../watcher/measure/fencing/device-test.ts', import.meta.url);
  const spawn = new URL('../../../../lib/host/processes/spawn.ts', import.meta.url);
  const input = `import { testDevice } from '${reader.href}'; import { createSpawnExec } from '${spawn.href}';
    const queries = ${JSON.stringify(listPowerQueries(devices, ['db1', 'db2']))};
    const { on, failure } = await testDevice(queries, createSpawnExec());
    console.log(failure?.node ?? on.join(), failure?.says ?? 'yes');`;
  const ask = async (): Promise<string> => (await release.run([process.execPath], { input })).stdout.trim();
  const secrets = '/var/lib/pacemaker/lrm/secrets/device';
  await withVcenter(release, inventory, async () => {
    assert.match(await ask(), /^db1 .*secrets\/device\/password cannot be read$/);
    await release.shell(`mkdir -p ${secrets}; echo ${inventory.password} >${secrets}/password`);
    assert.equal(await ask(), 'db1 yes');
  });
  await release.shell(`printf '#!/bin/sh\\necho refused; cat; exit 1' >/usr/sbin/fence_vmware_rest`);
  assert.doesNotMatch(await ask(), new RegExp(`yes|${inventory.password}`));
}

async function endSuspensions(release: Release): Promise<void> {
  const exec: Exec = ({ argv, input = '' }) => release.run(argv, { input });
  const machines = [first, { ...second, power: 'suspended' } as const];
  for (const agent of ['fence_vmware_rest', 'fence_vmware_soap']) {
    const device = describeDevice(agent, { ...options, password: inventory.password });
    const how = { seconds: 60, argv: endSuspensionArgv('python3', `/usr/sbin/${agent}`) };
    const tasks = await withVcenter(release, { ...inventory, machines }, async () => {
      assert.deepEqual(await queryPower({ device, node: 'db2', plug: second.name }, exec, how), { power: 'off' });
      assert.deepEqual(await queryPower({ device, node: 'db1', plug: first.name }, exec, how), { power: 'on' });
    });
    assert.deepEqual(tasks, [`${second.id} off`]);
  }
}

/** An option works if both pcs and the agent accept it. `validate-all` contacts no device. */
async function compareOptionChecks(release: Release): Promise<void> {
  const agent = 'fence_ipmilan';
  const survey = {
    ...aSurvey,
    fenceAgents: { [agent]: parseFenceMetadata(await release.shell(`${agent} -o metadata`)) },
  };
  for (const [name, value] of [
    ['privlvl', 'OPERATOR'],
    ['privlvl', 'root'],
    ['power-wait', '4'],
  ] as const) {
    const words = `ip=127.0.0.1 ${name}=${value}`;
    const script = `printf '%s\\n' action=validate-all ${words} | ${agent} && pcs -f /run/${value}.xml stonith create board ${agent} ${words}`;
    const { code, stderr } = await release.run(['sh', '-c', script]);
    const device = { name: 'board', agent, options: { ip: '127.0.0.1', [name]: value }, nodes: ['db1'] };
    const spec = aSpec({ fencing: { devices: [device] } });
    assert.equal(listFenceDeviceFindings(spec, [survey]).length === 0, code === 0, `${words}: ${stderr}`);
  }
}

async function compareTimeouts(release: Release): Promise<void> {
  for (const agent of ['fence_aws', 'fence_azure_arm']) {
    const [, seconds] =
      /name="power_timeout".*?default="(\d+)"/s.exec(await release.shell(`${agent} -o metadata`)) ?? [];
    assert.equal(slowAgents.get(agent), Number(seconds), agent);
  }
}

/** The metadata of an agent that needs no name of a machine offers `plug` as another name for `ip`. */
async function compareShapes(release: Release): Promise<void> {
  const script = `cd /usr/sbin; for agent in $(grep -l 'import.*fenc\\|from fencing' fence_*); do
  echo $agent $(./$agent -o metadata 2>/dev/null | grep -o 'plug=.[a-zA-Z]*' | head -n 1)
done`;
  const agents = (await release.shell(script)).split('\n').map((line) => line.split(' '));
  assert(agents.some(([agent]) => agent === 'fence_ipmilan'));
  // These two take a name, although their metadata says otherwise.
  for (const [agent = '', plug] of agents.filter(([name]) => name !== 'fence_powerman' && name !== 'fence_vmware'))
    if (plug !== undefined)
      assert.equal(
        findShape({ agent, attributes: { drac_version: 'DRAC CMC' } }) === 'board',
        plug === 'plug=[ip',
        agent,
      );
}

export const fenceAgentCases = [
  ...inEachRelease('fence agent: cfha knows each one that ignores the name of a machine', 'full', compareShapes),
  ...inEachRelease('fence agent: the preflight finds machines by odd names, UUID and path', 'full', probeMachines),
  ...inEachRelease(
    'fence agent: verify honours a fixed plug and cibsecret, and skips fence_kdump',
    'release',
    verifyDevicesBuiltByHand,
  ),
  ...inEachRelease('fence agent: a suspended machine is switched off before it counts as off', 'full', endSuspensions),
  ...inEachRelease(
    'fence agent: the preflight accepts the spellings of an option that work',
    'full',
    compareOptionChecks,
  ),
  ...inEachRelease('fence agent: those of AWS and Azure are as slow as cfha assumes', 'full', compareTimeouts),
];
