// The key `fencing` of global.yaml.
import { expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { parsePairSpec } from '../../../sites/config/pair-file.ts';
import { readFenceDevice } from '../../../verify/sites/command.ts';
import { aGlobalFile } from '../sites/pretend-sites.ts';

const hosts = { db1: 'vm1', db2: 'vm2' };
const fencing = { agent: 'fence_xvm', options: { ip: '10.0.0.1' }, password: { env: 'SECRET' }, hosts };
const withSecret = (secret?: string) => ({ fromEnvironment: () => secret, ask: () => undefined });

it('gives the agent its options and the password', () => {
  const device = { agent: 'fence_xvm', hosts, attributes: { ip: '10.0.0.1', password: 'abc' } };
  expect(readFenceDevice({ fencing }, '/', withSecret('abc'))).toEqual({ device });
});

it.each([undefined, 'abc\naction=off'])('has a problem with the password %j', (secret) => {
  expect(readFenceDevice({ fencing }, '/', withSecret(secret))).toMatchObject({
    problems: [{ path: 'fencing.password.env' }],
  });
});

it.each<[string, object]>([
  ['fencing.hosts', { hosts: { db1: 'vm1' } }],
  ['fencing.hosts', { hosts: { db1: 'vm1', db2: 'vm1' } }],
  ['fencing.hosts', { hosts: { db1: '1,2', db2: '2,3' } }],
  ['fencing.agent', { agent: 'fence_xvm; reboot' }],
])('is refused with a wrong %s (%#)', (path, change) => {
  const text = stringify({ ...aGlobalFile, fencing: { ...fencing, ...change } });
  expect(parsePairSpec(text)).toMatchObject({ problems: [{ path }] });
});
