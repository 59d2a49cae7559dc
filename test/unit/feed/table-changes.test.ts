import { describe, expect, it } from '@jest/globals';
import { findMissingOptions } from '../../../feed/rules/desired/connection.ts';
import { findSetupDifferences } from '../../../feed/rules/desired/differences.ts';
import { selectWanted, type SelectionKeys } from '../../../feed/rules/desired/selection.ts';
import type { FeedSetup } from '../../../feed/rules/desired/setup.ts';
import { planTableChanges } from '../../../feed/rules/steps/table-changes.ts';
import { aCandidate, aCatalogTable, aGlobal, aPublication, aSetup, aSubscription } from './pretend-feed.ts';

function setUp(keys: Partial<SelectionKeys>, changes: Partial<FeedSetup> = {}): FeedSetup {
  const state = { ...aSetup, publications: [aPublication], subscription: aSubscription, ...changes };
  return { ...state, ...selectWanted({ publication: 'miq', excluded: new Set(), filters: {}, ...keys }, state) };
}

/** Returns the first word of each step. */
function plan(setup: FeedSetup): string {
  const global = { ...aGlobal, subscriptions: [{ ...aSubscription, ...setup.subscription }] };
  return planTableChanges(aCandidate({ setup }), global)
    .map(({ summary }) => summary.split(' ')[0])
    .join(' ');
}

const manageIq = { name: 'root', isSuperuser: true };
const filters = { vms: 'id > 5' };

it.each([
  ['', '', setUp({})],
  ['unpublished', 'change refresh', setUp({}, { catalog: [aCatalogTable('vms'), aCatalogTable('hosts')] })],
  [
    'unpublished',
    'before change after',
    setUp({}, { publications: [{ ...aPublication, tables: new Map(), entries: [] }] }),
  ],
  ['excluded', 'change refresh', setUp({ excluded: new Set(['vms']) })],
  ['filter', 'before change after', setUp({ filters })],
  ['filter publication', 'before create wait move after', setUp({ filters }, { manageIq })],
  ['subscription', 'refresh', setUp({}, { subscription: { ...aSubscription, tables: {} } })],
  ['grant', 'let', setUp({}, { catalog: [aCatalogTable('vms', { isReadable: false })] })],
  ['grant', 'let', setUp({}, { manageIq })],
  ['publication', 'before create after', setUp({}, { publications: [] })],
  ['publication', 'before change after', setUp({}, { publications: [{ ...aPublication, sendsAllChanges: false }] })],
])('the differences "%s" have the steps "%s"', (kinds, steps, setup) => {
  expect(
    findSetupDifferences(setup)
      .map(({ kind }) => kind)
      .join(' '),
  ).toBe(kinds);
  expect(plan(setup)).toBe(steps);
});

describe('a partitioned table', () => {
  const catalog = [
    aCatalogTable('vms', { isPartitioned: true }),
    aCatalogTable('vms_1', { isPartition: true, ancestors: ['vms'] }),
  ];
  const select = (keys: Partial<SelectionKeys>) => [...setUp(keys, { catalog, publications: [] }).wanted.tables];

  it('passes its row filter to its partitions', () =>
    expect(select({ filters })).toEqual([['vms_1', { filter: 'id > 5' }]]));
  it('is excluded with its partitions', () => expect(select({ excluded: new Set(['vms']) })).toEqual([]));
  it('may stay published under its own name', () => expect(findSetupDifferences(setUp({}, { catalog }))).toEqual([]));
});

it('a connection gets no weaker TLS, and no password', () => {
  const wanted = { sslmode: 'verify-ca', sslrootcert: '/ca', password: 'secret' };
  expect(findMissingOptions({}, wanted)).toEqual({ sslmode: 'verify-ca', sslrootcert: '/ca' });
  expect(findMissingOptions({ sslmode: 'verify-full' }, wanted)).toEqual({});
});
