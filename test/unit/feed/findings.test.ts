import { describe, expect, it } from '@jest/globals';
import { findGlobalProblems, findRegionProblems } from '../../../feed/rules/findings.ts';
import type { Table } from '../../../feed/rules/facts.ts';
import { aCandidate, aGlobal as anOlderGlobal, aLink, aSubscription, vms } from './pretend-feed.ts';

const aGlobal = { ...anOlderGlobal, version: 170004 };

const codes = (...given: Parameters<typeof findRegionProblems>): readonly string[] =>
  findRegionProblems(...given).map(({ level, code }) => `${level} ${code}`);

const keyless: Table = { ...vms, identity: [] };
const existing = { ...aGlobal, subscriptions: [aSubscription] };
const slot = { name: aSubscription.name, isActive: true, walStatus: 'reserved', isCopiedToStandbys: false };

describe('the checks before a feed is created', () => {
  it('find nothing in a region that fits', () => expect(codes(aCandidate(), aGlobal)).toEqual([]));

  it.each([
    ['SETTING_TOO_LOW', aCandidate({ facts: { walLevel: 'replica' } })],
    ['NOT_PRIMARY', aCandidate({ facts: { inRecovery: true } })],
    ['SETTING_TOO_LOW', aCandidate({ facts: { freeSlots: 1 } })],
    ['SETTING_TOO_LOW', aCandidate({ facts: { freeSenders: 1 } })],
    ['SLOT_TAKEN', aCandidate({ facts: { slots: [slot] } })],
    ['FEED_LOGIN', aCandidate({ facts: { may: { publish: true, createLogin: false } } })],
    ['FEED_LOGIN', aCandidate({ hasPassword: false })],
    ['FEED_LOGIN', aCandidate({ merge: { loginFailure: 'no pg_hba.conf entry' } })],
    ['FEED_RIGHTS', aCandidate({ tables: [{ ...vms, isOwned: false }] })],
    ['TABLES', aCandidate({ tables: [] })],
    ['IDENTITY', aCandidate({ tables: [keyless] })],
    ['IDS', aCandidate({ facts: { ids: { vms: [5n, 10_000_000_000_200n] } } })],
    ['SCHEMA', aCandidate({ tables: [{ ...vms, columns: { ...vms.columns, cpu: 'integer' } }] })],
    ['ROW_FILTER', aCandidate({ facts: { rejection: 'name is not part of the replica identity' } })],
    ['OCCUPIED', aCandidate({ merge: { occupied: ['vms'] } })],
  ])('report the error %s', (code, candidate) => expect(codes(candidate, aGlobal)).toEqual([`error ${code}`]));

  it.each([
    ['FEED_FAILOVER', aCandidate(), anOlderGlobal],
    ['FEED_ADDRESS', aCandidate({ links: { wanted: aLink, present: { ...aLink, address: 'db1' } } }), aGlobal],
    ['FEED_TLS', aCandidate({ links: { wanted: aLink, present: { ...aLink, isVerified: false } } }), aGlobal],
  ])('report the warning %s', (code, candidate, global) =>
    expect(codes(candidate, global)).toEqual([`warning ${code}`]),
  );

  it('report all problems at once', () =>
    expect(codes(aCandidate({ facts: { walLevel: 'replica' }, tables: [keyless] }), aGlobal)).toEqual([
      'error SETTING_TOO_LOW',
      'error IDENTITY',
    ]));

  it('accept rows of the region in the global database if they may be replaced', () =>
    expect(codes(aCandidate({ merge: { occupied: ['vms'] }, mayReplace: true }), aGlobal)).toEqual([]));

  it('never accept rows that may belong to another region', () =>
    expect(codes(aCandidate({ merge: { unclear: ['tags'] }, mayReplace: true }), aGlobal)).toEqual(['error OCCUPIED']));

  it('report row filters and failovers that need a newer PostgreSQL', () =>
    expect(codes(aCandidate({ filters: { vms: 'name is null' }, facts: { version: 140000 } }), aGlobal)).toEqual([
      'error ROW_FILTER',
      'warning FEED_FAILOVER',
    ]));

  it('warn of a region whose disk a lost global database can fill, and of unique values', () => {
    const global = { ...aGlobal, uniqueWithoutId: { vms: ['vms_name_key'] } };
    expect(codes(aCandidate({ facts: { walLimitBytes: undefined } }), global)).toEqual([
      'warning SLOTS_UNLIMITED',
      'warning UNIQUE',
    ]);
  });

  it('refuse a global database that is a standby, or a role that may not subscribe', () => {
    const found = findGlobalProblems(
      { ...aGlobal, inRecovery: true, isSuperuser: false, maxWorkers: 1, standbys: 'asynchronous' },
      2,
    );
    expect(found.map(({ level, code }) => `${level} ${code}`)).toEqual([
      'error NOT_PRIMARY',
      'error FEED_RIGHTS',
      'error SETTING_TOO_LOW',
      'warning FEED_STANDBYS',
    ]);
  });
});

describe('an existing subscription', () => {
  it('is taken over', () => expect(codes(aCandidate({ facts: { slots: [slot] } }), existing)).toEqual([]));

  it.each([
    ['is missing', []],
    ['has lost WAL', [{ ...slot, walStatus: 'lost', isCopiedToStandbys: false }]],
  ])('gets no new slot if its slot %s, because rows would be missing without a sign', (_, slots) =>
    expect(codes(aCandidate({ facts: { slots } }), existing)).toEqual(['error SLOT_LOST']),
  );

  it('is reported if it is disabled, as after an interrupted change', () => {
    const global = { ...aGlobal, subscriptions: [{ ...aSubscription, isEnabled: false }] };
    expect(codes(aCandidate({ facts: { slots: [slot] } }), global)).toEqual(['error FEED_PAUSED']);
  });
});
