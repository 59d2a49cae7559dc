import { expect, it } from '@jest/globals';
import { formatSupportPage } from '../../../scripts/pages/support.ts';

const passed = { part: 'fencing', name: 'libvirt: from cfha init to a cut', verdict: 'passed' } as const;
const readProof = (page: string) => /\| libvirt \| ([^|]+) \|/.exec(page)?.[1];

it.each([
  ['no result', [], 'untested'],
  ['a passed case', [passed], 'simulated'],
  ['a failed case', [{ ...passed, verdict: 'failed' }], 'untested'],
  ['a case that is not its proof', [{ ...passed, name: 'libvirt: a drill' }], 'untested'],
  ['a case of another suite', [{ ...passed, part: 'release' }], 'untested'],
] as const)('a device with %s', (_, results, proof) => expect(readProof(formatSupportPage(results))).toBe(proof));

it('one case proves no platform that needs several', () => {
  const one = { ...passed, part: 'backup-stores', name: 'barman: a standby restores the last commit' };
  expect(formatSupportPage([one])).toBe(formatSupportPage([]));
});

it('a page stays current with a new result, and not with a claim that has lost its result', () => {
  const [modest, bold] = [formatSupportPage([]), formatSupportPage([passed])];
  expect(formatSupportPage([passed], modest)).toBe(modest);
  expect(formatSupportPage([], bold)).not.toBe(bold);
});
