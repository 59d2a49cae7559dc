import { describe, expect, it } from '@jest/globals';
import {
  computeFeedStatus,
  computePublishedStatus,
  selectExitCode,
  type PublisherFacts,
  type StreamFacts,
} from '../../../feed/rules/stream.ts';
import { formatFeedStatus, formatReplicationStatus } from '../../../feed/rules/stream-text.ts';

const slot = {
  isActive: true,
  isCopiedToStandbys: true,
  backlogTransactions: 12,
  walStatus: 'reserved',
  writtenBytes: 5e9,
  backlogBytes: 2048,
  backlogSeconds: 0.4,
  retainedBytes: 1e9,
  safeBytes: 3e9,
};
const synced = { isSynced: true, isTemporary: false, invalidation: undefined };
const publisher: PublisherFacts = {
  system: '7001',
  timeline: 3,
  version: 170000,
  mayMonitor: true,
  differences: [],
  slot,
  hasCopySlot: false,
  walLimitBytes: 4e9,
  walBytesPerSecond: 1e6,
  standbys: [{ name: 'db2', address: '10.1.0.12', slot: synced }],
};
const subscriber = {
  isEnabled: true,
  hasWorker: true,
  tables: { vms: 'r' },
  errors: 0,
  conflicts: {},
  failure: undefined,
  slot: 'region_10_subscription',
  record: undefined,
  timeline: 1,
} as const;
const stalledCopy = {
  ...subscriber,
  tables: { vms: 'f' },
  errors: 3,
  record: { system: '7001', timeline: 2, isCompared: true },
} as const;
const facts: StreamFacts = { region: 10, subscription: 'region_10_subscription', subscriber, publisher };
const withStandby = (standby: object): StreamFacts => {
  return { ...facts, publisher: { ...publisher, standbys: [{ name: 'db2', address: '10.1.0.12', ...standby }] } };
};

describe('the state of a feed', () => {
  it.each([
    ['streaming', facts],
    ['copying', { ...facts, subscriber: { ...subscriber, tables: { vms: 'd' } } }],
    ['paused', { ...facts, subscriber: { ...subscriber, isEnabled: false } }],
    [
      'stopped',
      {
        ...facts,
        subscriber: { ...subscriber, hasWorker: false, failure: { state: 'stopped', reason: 'no pg_hba.conf entry' } },
      },
    ],
    [
      'schema',
      { ...facts, subscriber: { ...subscriber, hasWorker: false, failure: { state: 'schema', reason: 'vms' } } },
    ],
    [
      'incomplete',
      { ...facts, subscriber: { ...subscriber, record: { system: '7001', timeline: 3, isCompared: false } } },
    ],
    ['stopped', { ...facts, publisher: { ...publisher, slot: { ...slot, isActive: false } } }],
    ['lost', { ...facts, publisher: { ...publisher, slot: undefined } }],
    ['lost', { ...facts, publisher: { ...publisher, slot: { ...slot, walStatus: 'lost' } } }],
    [
      'schema',
      {
        ...facts,
        publisher: {
          ...publisher,
          differences: [{ kind: 'unpublished', tables: ['disks'], isFatal: true, text: 'disks' }],
        },
      },
    ],
    ['lost', { ...facts, subscriber: stalledCopy, publisher: { ...publisher, hasCopySlot: false } }],
    ['copying', { ...facts, subscriber: stalledCopy, publisher: { ...publisher, hasCopySlot: true } }],
    ['absent', { ...facts, subscriber: undefined }],
    ['unknown', { ...facts, publisher: { readError: 'timeout expired' } }],
  ] as const)('is %s', (state, given) => expect(computeFeedStatus(given).state).toBe(state));

  it('includes the time until the slot is lost', () => expect(computeFeedStatus(facts).secondsToLimit).toBe(3000));

  it('is printed with backlog, WAL and failover', () =>
    expect(formatFeedStatus(computeFeedStatus(facts))).toBe(`region 10: streaming, 1 tables
  backlog:   2 kB, 0.4 s, at most 12 transactions
  WAL:       the slot retains 953.7 MB; limit 3.7 GB, reached after 50 min without the global database
  failover:  ready: the slot is on db2
`));
});

describe('a feed is ready for a failover', () => {
  it.each([
    [true, { slot: synced }],
    [false, { slot: { ...synced, isTemporary: true } }],
    [false, { slot: { ...synced, isSynced: false } }],
    [false, { slot: { ...synced, invalidation: 'rows_removed' } }],
    [false, { slot: undefined }],
    [false, { readError: 'timeout expired' }],
    // before PostgreSQL 17
    [false, { slot: { ...synced, isSynced: undefined }, hasFailoverSlotsExtension: false }],
    [true, { slot: { ...synced, isSynced: undefined }, hasFailoverSlotsExtension: true }],
  ])('%s: %j', (ready, standby) => expect(computeFeedStatus(withStandby(standby)).failover.isReady).toBe(ready));

  it('never without a standby', () =>
    expect(computeFeedStatus({ ...facts, publisher: { ...publisher, standbys: [] } }).failover.isReady).toBe(false));
});

it('the exit code shows the worst feed', () => {
  const [good, unready, paused] = [
    facts,
    withStandby({}),
    { ...facts, subscriber: { ...subscriber, isEnabled: false } },
  ].map(computeFeedStatus);
  expect(
    [[good], [good, unready], [unready, paused]].map((feeds) => selectExitCode(feeds.flatMap((feed) => feed ?? []))),
  ).toEqual([0, 3, 4]);
});

it('the line in the log has the form of CloudForms', () =>
  expect(formatReplicationStatus({ written: 100, confirmed: 99 }, { written: 106, confirmed: 106 })).toBe(
    'Replication Status: Current Backlog=[0], Added=[6], Deleted=[7]',
  ));

it('an unpublished table holds up neither apply-ddl nor the automatic repair', () => {
  const differences = [{ kind: 'unpublished', tables: ['disks'], isFatal: true, text: 'disks' }] as const;
  const differing = { ...facts, publisher: { ...publisher, differences } };
  const record = { system: '7001', timeline: 3, isCompared: false };
  expect(computePublishedStatus(differing).state).toBe('streaming');
  expect(computeFeedStatus({ ...differing, subscriber: { ...subscriber, record } }).state).toBe('incomplete');
});
