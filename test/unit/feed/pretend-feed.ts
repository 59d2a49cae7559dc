// Facts of a feed that can be created: one region with one table, and an empty global database.
import type { CatalogTable, FeedSetup, Publication } from '../../../feed/rules/desired/setup.ts';
import type { GlobalFacts, RegionFacts, Table } from '../../../feed/rules/facts.ts';
import type { InspectedRegion } from '../../../feed/rules/findings/finding.ts';

export const vms: Table = {
  name: 'vms',
  columns: { id: 'bigint', name: 'text' },
  generated: [],
  required: ['id'],
  identity: ['id'],
  key: ['id'],
  isOwned: true,
  isParent: false,
  bytes: 8192,
};

const aRegion: RegionFacts = {
  system: '7001',
  timeline: 3,
  version: 170004,
  inRecovery: false,
  walLevel: 'logical',
  walLimitBytes: 4 * 2 ** 30,
  freeSlots: 5,
  freeSenders: 5,
  may: { publish: true, createLogin: true },
  login: undefined,
  tables: [vms],
  slots: [],
  ids: { vms: [10_000_000_000_001n, 10_000_000_000_200n] },
  sequences: {},
  rejection: undefined,
};

export const aGlobal: GlobalFacts = {
  timeline: 1,
  version: 150012,
  inRecovery: false,
  isSuperuser: true,
  maxWorkers: 8,
  maxOrigins: 10,
  standbys: 'none',
  tables: [vms],
  subscriptions: [],
  manageIq: undefined,
  uniqueWithoutId: {},
};

export const aSubscription: GlobalFacts['subscriptions'][number] = {
  name: 'region_10_subscription',
  isEnabled: true,
  slot: 'region_10_subscription',
  publications: ['miq'],
  failover: undefined,
  synchronousCommit: 'off',
  record: undefined,
  tables: { vms: 'r' },
};

export function aCatalogTable(name: string, changes: Partial<CatalogTable> = {}): CatalogTable {
  return {
    name,
    ancestors: [],
    isPartition: false,
    isPartitioned: false,
    outerPartitions: [],
    isReadable: true,
    mayHideRows: false,
    ...changes,
  };
}

export const aPublication: Publication = {
  name: 'miq',
  tables: new Map([['vms', {}]]),
  entries: ['vms'],
  outerEntries: [],
  isWholesale: false,
  sendsAllChanges: true,
  truncates: false,
  isOwned: true,
  isCreatedByCfha: true,
};

export const aSetup: FeedSetup = {
  wanted: { name: 'miq', tables: aPublication.tables },
  outerPartitions: [],
  catalog: [aCatalogTable('vms')],
  publications: [],
  subscription: undefined,
  reader: 'cfha_feed',
  manageIq: undefined,
  readsNewTables: false,
  missingOptions: {},
};

export const aLink = { address: '10.1.0.100 port 5432, database vmdb', isVerified: true };

export function aCandidate({ facts = {}, merge = {}, setup = {}, ...others }: Changes = {}): InspectedRegion {
  return {
    number: 10,
    name: 'region_10_subscription',
    publication: 'miq',
    user: 'cloudforms',
    login: 'cfha_feed',
    hasPassword: true,
    filters: {},
    claims: [],
    mayReplace: false,
    tables: [vms],
    setup: { ...aSetup, ...setup },
    facts: { ...aRegion, ...facts },
    excludedByName: [],
    links: { wanted: aLink, present: aLink },
    merge: { occupied: [], unclear: [], loginFailure: undefined, ...merge },
    ...others,
  };
}

type Changes = Partial<Omit<InspectedRegion, 'facts' | 'merge' | 'setup'>> & {
  readonly setup?: Partial<FeedSetup>;
  readonly facts?: Partial<RegionFacts>;
  readonly merge?: Partial<InspectedRegion['merge']>;
};
