import { expect, it } from '@jest/globals';
import { findClearTextLogin } from '../../../../../lib/pacemaker/fencing/clear-text.ts';
import { compareUuids, findMachineUuid, parseUuid } from '../../../../../lib/pacemaker/fencing/power/identity.ts';

const uuid = '4237a1b2-c3d4-e5f6-0708-090a0b0c0d0e';
const list = `db1,${uuid}\nDB 1, old,42370000-c3d4-e5f6-0708-090a0b0c0d0e\nnameless,\n`;

it.each([
  ['db1', uuid.toUpperCase(), 'same'],
  ['db1', 'b2a13742-d4c3-f6e5-0708-090a0b0c0d0e', 'same'],
  [uuid, uuid, 'same'],
  ['DB 1, old', uuid, 'stranger'],
  ['/dc1/vm/db1', uuid, 'untold'],
  ['nameless', uuid, 'untold'],
  ['db1', '00000000-0000-0000-0000-000000000000', 'untold'],
])('the machine %s on a host with the UUID %s is: %s', (plug, own, identity) => {
  expect(compareUuids(findMachineUuid(plug, list), [parseUuid(own) ?? []].flat())).toBe(identity);
});

it.each([
  ['fence_vmware_rest', {}, 'ssl'],
  ['stonith:fence_ipmilan', { ip: 'a' }, 'lanplus'],
  ['fence_apc', {}, 'ssh'],
  ['fence_apc_snmp', {}, 'snmp_version'],
  ['fence_vmware_soap', { ssl: '0' }, undefined],
  ['fence_vmware_soap', { ssl_insecure: '1' }, undefined],
  ['fence_redfish', {}, undefined],
])('%s with %j logs in without encryption unless it gets: %s', (agent, attributes, option) => {
  expect(findClearTextLogin({ agent, attributes })?.option).toBe(option);
});
