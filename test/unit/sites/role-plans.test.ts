import { expect, it } from '@jest/globals';
import { describeFailover, describeRejoinLoss } from '../../../sites/role-plans.ts';
import type { Facts } from '../../../sites/rules/facts.ts';
import { aStandby } from './pretend-sites.ts';

const primary = { systemId: '7', timeline: 2, end: 0x900n, ancestors: [{ timeline: 1, until: 0x500n }] };
const former = { systemId: '7', timeline: 1, end: 0x500n, ancestors: [] };

it('a rejoin after a handover loses nothing', () => expect(describeRejoinLoss(former, primary)).toBeUndefined());

it.each([
  ['a divergence', { ...former, end: 0x600n }, '256 bytes of WAL after 0/500'],
  ['more WAL on the same timeline', { ...primary, end: 0x910n }, '16 bytes of WAL after 0/900'],
  ['another database', { ...former, systemId: '8' }, 'all its data are lost'],
])('the plan of a rejoin measures %s', (_, local, text) => {
  expect(describeRejoinLoss(local, primary)).toContain(text);
});

const alone: Facts = { ...aStandby, streams: false, other: { answers: false, because: 'timeout' } };
const outdated: Facts = { ...alone, state: { ...alone.state, followed: 0 } };
const options = { received: 0x500n, acceptLoss: true };

it('plans no failover while the primary answers', () => {
  expect(describeFailover(aStandby, options)).toHaveProperty('refused');
});

it('shows the end of WAL, and what --accept-loss overrides', () => {
  expect(JSON.stringify(describeFailover(outdated, options))).toMatch(
    /db2 ends at 0\/500.*overrides.*may lack changes/,
  );
});

it('keeps the consent to a failover while the LSN moves, but not for a new risk', () => {
  const { identity } = describeFailover(alone, options);
  expect(describeFailover(alone, { ...options, received: 0x600n }).identity).toEqual(identity);
  expect(describeFailover(outdated, options).identity).not.toEqual(identity);
});
