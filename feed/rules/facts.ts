// Types for the state that cfha reads from the regions and the global database before it plans a change.
import type { FeedRecord, SystemAndTimeline } from './continuity.ts';

/** The role that runs ManageIQ's migrations in a database. */
export type ManageIqOwner = Readonly<{ name: string; isSuperuser: boolean }>;

export type Table = {
  readonly name: string;
  /** The type of each column, by name. Generated columns are omitted, because they are not replicated. */
  readonly columns: Readonly<Record<string, string>>;
  readonly generated: readonly string[];
  /** The NOT NULL columns that have no default. */
  readonly required: readonly string[];
  /** The replica identity: the columns by which an UPDATE or a DELETE names its row. Empty if the table has none. */
  readonly identity: readonly string[] | 'full';
  /**
   * The columns of the replica identity's index, or else of the primary key, or else a numeric `id` that is never null.
   */
  readonly key: readonly string[];
  /** True if the role with which cfha logs in has the rights of the table's owner. */
  readonly isOwned: boolean;
  /** True if other tables inherit from this table. Each child table is published separately. */
  readonly isParent: boolean;
  readonly bytes: number;
};

export type Slot = {
  readonly name: string;
  readonly isActive: boolean;
  /** `lost`: the server has removed WAL that the subscriber needs. */
  readonly walStatus: string;
  /** True if the standbys have synchronised copies of the slot. */
  readonly isCopiedToStandbys: boolean;
  /** The slot's database, if the feed file names another one. */
  readonly otherDatabase?: string | undefined;
};

/** The lowest and the highest ID of a table; undefined for an empty table. */
export type IdRange = readonly [least: bigint, greatest: bigint] | undefined;

/** `isCreatedByCfha`: `cfha feed` has created the role, and is therefore allowed to drop it. */
export type RegionFacts = SystemAndTimeline & {
  /** `server_version_num`, such as 150012. */
  readonly version: number;
  readonly inRecovery: boolean;
  readonly walLevel: string;
  /** `max_slot_wal_keep_size` in bytes; undefined without a limit. */
  readonly walLimitBytes: number | undefined;
  readonly freeSlots: number;
  readonly freeSenders: number;
  /**
   * Whether the role with which cfha logs in is allowed to create a publication, and to create the role for the global
   * server's login.
   */
  readonly may: { readonly publish: boolean; readonly createLogin: boolean };
  /** The role with which the global server logs in at the region; undefined if the role does not exist. */
  readonly login:
    { readonly canLogin: boolean; readonly canReplicate: boolean; readonly isCreatedByCfha: boolean } | undefined;
  readonly tables: readonly Table[];
  readonly slots: readonly Slot[];
  /** The ID ranges of the tables that have a column `id`. */
  readonly ids: Readonly<Record<string, IdRange>>;
  /** The last or first value of the sequence that fills `id`, by table. */
  readonly sequences: Readonly<Record<string, bigint>>;
  /** The error with which PostgreSQL rejects the row filters of the publication; undefined if there is no error. */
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
  /**
   * With `off` or `local`, the global server confirms a change to the region before the global standbys have that
   * change.
   */
  readonly synchronousCommit: string;
  /** The `FeedRecord` in the subscription's SQL comment; undefined until `cfha feed init` has written it. */
  readonly record: FeedRecord | undefined;
  readonly tables: Readonly<Record<string, TableState>>;
};

export type GlobalFacts = {
  readonly timeline: number;
  readonly version: number;
  readonly inRecovery: boolean;
  readonly isSuperuser: boolean;
  /** `max_logical_replication_workers`, or what `max_worker_processes` leaves beside their launcher. */
  readonly maxWorkers: number;
  /** The maximum number of replication origins. Each subscription needs one. */
  readonly maxOrigins: number;
  /** Whether the global database has standbys, and whether commits wait for those standbys. */
  readonly standbys: 'none' | 'asynchronous' | 'synchronous';
  readonly tables: readonly Table[];
  readonly subscriptions: readonly Subscription[];
  /** Undefined if the database is not ManageIQ's. */
  readonly manageIq: ManageIqOwner | undefined;
  /**
   * Unique indexes without an ID or a random column, by table. Rows of two regions conflict if they have the same key
   * in such an index.
   */
  readonly uniqueWithoutId: Readonly<Record<string, readonly string[]>>;
};

/** Returns the subscription with this name; undefined if the global database has none. */
export function findSubscription({ subscriptions }: GlobalFacts, name: string): Subscription | undefined {
  return subscriptions.find((one) => one.name === name);
}

/**
 * Returns true if a subscription with this `synchronous_commit` confirms a change before the global standbys have it.
 */
export const confirmsBeforeStandbys = (synchronousCommit: string): boolean =>
  ['off', 'local'].includes(synchronousCommit);

/**
 * The global server's connection to a region. `address`: host, port and database as text. `isVerified`: the certificate
 * is checked.
 */
export type RegionConnection = { readonly address: string; readonly isVerified: boolean };

/** The possible obstacles to a region's initial copy into the global database: existing rows, or a failing login. */
export type InitialCopyFacts = {
  /** The global tables that already have rows of this region. */
  readonly occupied: readonly string[];
  /** The global tables that have rows whose region is unknown. */
  readonly unclear: readonly string[];
  /** Why the global server cannot log in at the region; undefined if the login succeeds or was not tested. */
  readonly loginFailure: string | undefined;
};

/** `conditions`: the region's `region_rows` in the feed file. */
export type RowClaim = Readonly<{ number: number; subscription: string; conditions: Readonly<Record<string, string>> }>;
