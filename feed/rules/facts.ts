// What cfha reads from the servers of a feed before it decides anything.
import type { FeedRecord, Lineage } from './continuity.ts';

export type Table = {
  readonly name: string;
  /** The types of the columns. Generated columns are not replicated, so they are missing. */
  readonly columns: Readonly<Record<string, string>>;
  /** Columns that need a value and have no default. */
  readonly required: readonly string[];
  /** True if PostgreSQL can find the row of an UPDATE or a DELETE in another database: by a primary key or another replica identity. */
  readonly hasIdentity: boolean;
  /** True if the role with which cfha logs in may change the table. */
  readonly isOwned: boolean;
  /** True if other tables inherit from this one. Each of them is published by itself. */
  readonly isParent: boolean;
  readonly bytes: number;
};

export type Slot = {
  readonly name: string;
  readonly isActive: boolean;
  /** `lost`: the server has removed WAL that the subscriber needs. */
  readonly walStatus: string;
  /** True if standbys keep copies of the slot up to date. */
  readonly isCarried: boolean;
};

/** The lowest and the highest ID of a table; undefined for an empty one. */
export type IdRange = readonly [least: number, greatest: number] | undefined;

/** `isOurs`: created by `cfha feed`, which may therefore drop it. */
export type RegionFacts = Lineage & {
  /** `server_version_num`, such as 150012. */
  readonly version: number;
  readonly inRecovery: boolean;
  readonly walLevel: string;
  /** `max_slot_wal_keep_size` in bytes; undefined without a limit. */
  readonly walLimitBytes: number | undefined;
  readonly freeSlots: number;
  readonly freeSenders: number;
  /** What the role with which cfha logs in may do. */
  readonly may: { readonly publish: boolean; readonly createLogin: boolean };
  /** The role of the global server; undefined if it does not exist. */
  readonly login: { readonly canLogin: boolean; readonly canReplicate: boolean; readonly isOurs: boolean } | undefined;
  readonly tables: readonly Table[];
  readonly publication:
    { readonly tables: readonly string[]; readonly isOurs: boolean; readonly truncates?: boolean } | undefined;
  readonly slots: readonly Slot[];
  /** The ID ranges of the tables that have a column `id`. */
  readonly ids: Readonly<Record<string, IdRange>>;
  /** Why the server rejects the publication with its row filters; undefined if it accepts it. */
  readonly rejection: string | undefined;
};

/** The state of a table in `pg_subscription_rel`: i, d, f and s are steps of the initial copy, r is ready. */
export type TableState = 'i' | 'd' | 'f' | 's' | 'r';

export type Subscription = {
  readonly name: string;
  readonly isEnabled: boolean;
  readonly slot: string | undefined;
  readonly publications: readonly string[];
  /** True if the region’s slot is synchronised to standbys; undefined before PostgreSQL 17. */
  readonly failover: boolean | undefined;
  /** `off` or `local`: the global server confirms a change to the region before its standbys have it. */
  readonly synchronousCommit: string;
  /** True if the connection string has no keepalives, so that a power loss of the region is noticed only after a minute. */
  readonly lacksKeepalives: boolean;
  /** Undefined until `cfha feed init` has seen the subscription. */
  readonly record: FeedRecord | undefined;
  readonly tables: Readonly<Record<string, TableState>>;
};

export type GlobalFacts = {
  readonly timeline: number;
  readonly version: number;
  readonly inRecovery: boolean;
  readonly isSuperuser: boolean;
  readonly maxWorkers: number;
  readonly maxOrigins: number;
  /** Whether the global database has standbys, and commits wait for them. */
  readonly standbys: 'none' | 'asynchronous' | 'synchronous';
  readonly tables: readonly Table[];
  readonly subscriptions: readonly Subscription[];
  /** Unique indexes without the column `id`, by table. Equal values of two regions conflict there. */
  readonly uniqueWithoutId: Readonly<Record<string, readonly string[]>>;
};

/** Returns the subscription with this name; undefined if the global database has none. */
export function findSubscription({ subscriptions }: GlobalFacts, name: string): Subscription | undefined {
  return subscriptions.find((one) => one.name === name);
}

/** Returns true if a subscription with this `synchronous_commit` confirms a change before the global standbys have it. */
export const confirmsEarly = (synchronousCommit: string): boolean => ['off', 'local'].includes(synchronousCommit);

/** Returns the first published table whose changes the subscription discards; undefined if it has all. */
export function findUnsubscribedTable(
  published: readonly string[],
  subscribed: Subscription['tables'],
): string | undefined {
  return published.find((name) => !Object.hasOwn(subscribed, name));
}

/** Where a connection of the global server leads, as a text, and whether it verifies the certificate there. */
export type Link = { readonly address: string; readonly isVerified: boolean };

/** The global database as one region sees it. */
export type MergeFacts = {
  /** The tables that have rows of the region, by their IDs. */
  readonly occupied: readonly string[];
  /** The tables without IDs that have rows. */
  readonly unclear: readonly string[];
  /** Why the global server cannot log in at the region; undefined if it can, or if the role is still missing. */
  readonly loginFailure: string | undefined;
};
