import { expect, it, jest } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { buildFenceProbe, probeFenceDevices } from '../../../../bootstrap/fencing/device-probe.ts';
import {
  listDeviceAnswerFindings,
  listFenceDeviceFindings,
} from '../../../../bootstrap/preflight/findings/fencing/devices.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { aContext, aSpec, aSurvey } from '../pretend-hosts.ts';

const outlets = { name: 'pdu', agent: 'fence_apc', hosts: { db1: '1,2', db2: 'outlet 3' } };
const withoutNames = (agent: string): object => ({ name: 'other', agent, nodes: ['db1', 'db2'] });

it.each<[string, object, string, string[]]>([
  ['has no list', outlets, '*=list*) return 1', []],
  ['has an outlet that is off', outlets, '*port=2) return 2', ['FENCING_MACHINE_OFF']],
  [
    'lacks two outlets',
    outlets,
    '*=list*) echo 1,a ;; *port=[2o]*) return 1',
    ['FENCING_MACHINE_WRONG', 'FENCING_MACHINE_WRONG'],
  ],
  ['lists an outlet without a state', outlets, '*=list*) echo 2,a ;; *port=2) return 1', ['FENCE_DEVICE_FAILED']],
  ['refuses the login', outlets, '*) return 1', ['FENCE_DEVICE_FAILED']],
  ['hangs', outlets, '*=list*) echo 9,a ;; *) return 124', ['FENCE_DEVICE_FAILED']],
  ['is the board of another server', withoutNames('fence_ipmilan'), '*=status*db1) return 2', ['FENCING_MACHINE_OFF']],
  ['has no action status', withoutNames('fence_kdump'), '*=status*) return 1', []],
  ['has no keys on its disk yet', { ...outlets, agent: 'fence_mpath' }, '*) return 2', []],
])('the preflight judges a fence device that %s', async (_, device, behaviour, codes) => {
  const context = aContext(aSpec({ fencing: { devices: [device] } }));
  const agent = `agent() { case $(cat) in ${behaviour} ;; esac; }; agent`;
  const exec: Exec = (command) => createSpawnExec()({ ...command, argv: ['sh', '-c', agent] });
  const answers = await probeFenceDevices(buildFenceProbe(context), exec);
  expect(answers).not.toEqual([]);
  expect(listDeviceAnswerFindings(context, 'db1', answers).map(({ code }) => code)).toEqual(codes);
});

it('the preflight refuses a machine name that the Pacemaker of one node cannot read', () => {
  const surveys = ['2.1.5', '2.0.5'].map((pacemaker) => ({ ...aSurvey, versions: { pacemaker } }));
  expect(listFenceDeviceFindings(aSpec({ fencing: { devices: [outlets] } }), surveys)).toEqual([
    { code: 'FENCING_MACHINE_NAME', device: 'pdu', machine: 'outlet 3', version: '2.0.5' },
  ]);
});

it.each([
  ['2.1.2', ['username', 'hosts']],
  ['2.1.7', ['hosts']],
  ['2.1.8', []],
])('the preflight refuses the values that Pacemaker %s would damage in the CIB', (pacemaker, refused) => {
  const device = { ...outlets, options: { username: 'büro' }, hosts: { db1: 'Zürich', db2: 'R&D' } };
  const findings = listFenceDeviceFindings(aSpec({ fencing: { devices: [device] } }), [
    { ...aSurvey, versions: { pacemaker } },
  ]);
  expect(findings).toMatchObject(refused.map((option) => ({ code: 'FENCING_OPTION_WRONG', option })));
});

it('the preflight times the answer of a board', async () => {
  const context = aContext(
    aSpec({ fencing: { devices: [{ name: 'board', agent: 'fence_ipmilan', nodes: ['db2'] }] } }),
  );
  jest.useFakeTimers();
  const exec: Exec = () => {
    jest.advanceTimersByTime(14_000);
    return Promise.resolve({ code: 0, stdout: '', stderr: '' });
  };
  const answers = await probeFenceDevices(buildFenceProbe(context), exec).finally(() => jest.useRealTimers());
  expect(listDeviceAnswerFindings(context, 'db1', answers)).toEqual([
    { code: 'FENCING_SLOW_ANSWER', host: 'db1', device: 'board', allowed: 60, needed: 74 },
  ]);
});
