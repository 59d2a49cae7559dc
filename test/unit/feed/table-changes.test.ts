import { expect, it } from '@jest/globals';
import { findTableChanges } from '../../../feed/rules/publication.ts';
import { planTableChanges } from '../../../feed/rules/steps/table-changes.ts';
import { aCandidate, aSubscription, vms } from './pretend-feed.ts';

const hosts = { ...vms, name: 'hosts' };
const publication = { tables: ['vms', 'metrics'], isCreatedByCfha: true };

it('an existing publication is compared with the feed file', () => {
  const { added, removed } = findTableChanges({ tables: [vms, hosts], publication }, new Set(['metrics']));
  expect([added.map(({ name }) => name), removed]).toEqual([['hosts'], ['metrics']]);
});

it('the publication changes before the subscription', () => {
  const region = aCandidate({ tables: [hosts], facts: { publication } });
  const subscription = { ...aSubscription, tables: { vms: 'r', metrics: 'r' } as const };
  expect(planTableChanges(region, ['metrics'], subscription).flatMap(({ statements }) => statements)).toEqual([
    'begin',
    'alter publication "miq" add table public."hosts"',
    'grant select on public."hosts" to "cfha_feed"',
    'alter publication "miq" drop table public."metrics"',
    'commit',
    'alter subscription "region_10_subscription" refresh publication',
  ]);
});

it('a run that was interrupted after the publication continues with the subscription', () => {
  const region = aCandidate({ tables: [], facts: { publication: { ...publication, tables: ['vms', 'hosts'] } } });
  expect(planTableChanges(region, [], aSubscription).map(({ on }) => on)).toEqual(['global']);
});
