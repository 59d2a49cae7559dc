// The setup of a region's feed: what the feed file selects, beside what is published, granted, filtered and subscribed.
import type { ManageIqOwner, Subscription } from '../facts.ts';

/**
 * The replicated part of a table. `filter`: a condition for its rows. `columns`: a column list that an administrator
 * has set.
 */
export type TablePart = Readonly<{ filter?: string | undefined; columns?: readonly string[] | undefined }>;

/** The name of a publication, and the tables whose changes it sends. */
export type Selection = Readonly<{ name: string; tables: ReadonlyMap<string, TablePart> }>;

/** A row filter that equals the feed file's filter has the file's spelling. */
export type Publication = Selection &
  Readonly<{
    /** The tables that the publication names. A partitioned table stands for its partitions. */
    entries: readonly string[];
    /**
     * The tables of other schemas that it names, in SQL's spelling. A table stays published when it moves to another
     * schema.
     */
    outerEntries: readonly string[];
    /** True for a publication of all tables or of a schema, from which no table can be removed. */
    isWholesale: boolean;
    sendsAllChanges: boolean;
    truncates: boolean;
    isOwned: boolean;
    isCreatedByCfha: boolean;
  }>;

/** A table of the region's schema `public`. */
export type CatalogTable = Readonly<{
  name: string;
  /** The tables from which it inherits, or whose partition it is; the nearest comes first. */
  ancestors: readonly string[];
  isPartition: boolean;
  isPartitioned: boolean;
  /** Partitions that a feed cannot publish: those of another schema, foreign ones and unlogged ones. */
  outerPartitions: readonly string[];
  /** True if the role `reader` may read the table. Only an initial copy needs that right. */
  isReadable: boolean;
  /** True if row security applies to `reader`. An initial copy then leaves out the hidden rows, without an error. */
  mayHideRows: boolean;
}>;

export type FeedSetup = Readonly<{
  wanted: Selection;
  /** The outer partitions of the tables that the feed file selects. */
  outerPartitions: readonly string[];
  catalog: readonly CatalogTable[];
  publications: readonly Publication[];
  subscription: Pick<Subscription, 'publications' | 'tables'> | undefined;
  /** The role with which the subscription logs in. After a take-over, that is not the feed file's `login.user`. */
  reader: string;
  /** Undefined if the database is not ManageIQ's. */
  manageIq: ManageIqOwner | undefined;
  /** True if `reader` may read the tables that ManageIQ will create. */
  readsNewTables: boolean;
  /** The options of the feed file's connection that the subscription lacks. None of them is a secret. */
  missingOptions: Readonly<Record<string, string>>;
}>;

/**
 * Returns the name of the publication that the subscription reads; without a subscription, that of the wanted
 * publication.
 */
export function namePresentPublication({ wanted, subscription }: FeedSetup): string {
  const names = subscription?.publications ?? [];
  return names.includes(wanted.name) ? wanted.name : (names[0] ?? wanted.name);
}

export function findPublication(setup: FeedSetup, name = namePresentPublication(setup)): Publication | undefined {
  return setup.publications.find((one) => one.name === name);
}

export const isSubscribed = ({ subscription }: FeedSetup, table: string): boolean =>
  Object.hasOwn(subscription?.tables ?? {}, table);

/**
 * Returns the published tables of other schemas that the subscription lacks. A refresh or a new slot needs them in the
 * global database.
 */
export function listStrayEntries(setup: FeedSetup): readonly string[] {
  return findPublication(setup)?.outerEntries.filter((name) => !isSubscribed(setup, name)) ?? [];
}

/** Returns true if the subscription reads another publication than the wanted one. */
export const needsMove = ({ subscription, wanted }: FeedSetup): boolean =>
  subscription?.publications.some((name) => name !== wanted.name) ?? false;

export const listWantedTables = ({ catalog, wanted }: FeedSetup): readonly CatalogTable[] =>
  catalog.filter(({ name }) => wanted.tables.has(name));

/** Returns the names of the wanted tables that the subscription's role may not read. */
export const listUnreadableTables = (setup: FeedSetup): readonly string[] =>
  listWantedTables(setup).flatMap(({ name, isReadable }) => (isReadable ? [] : [name]));
