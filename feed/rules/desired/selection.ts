// Decides which tables and rows a feed file selects in a region, and which publication sends them.
import { getOwn } from '../../../lib/own-property.ts';
import { isManageIqSelection, manageIqPublication } from './manageiq.ts';
import {
  findPublication,
  namePresentPublication,
  type CatalogTable,
  type FeedSetup,
  type Selection,
  type TablePart,
} from './setup.ts';

/** The keys of the feed file that apply to one region. */
export type SelectionKeys = Readonly<{
  publication: string;
  excluded: ReadonlySet<string>;
  filters: Readonly<Record<string, string>>;
}>;

type RegionState = Pick<FeedSetup, 'catalog' | 'publications' | 'subscription' | 'manageIq'>;

/** Takes the place of ManageIQ's publication if ManageIQ would undo the feed file's selection. */
const ownPublication = 'cfha_feed';

/**
 * Returns the names by which an administrator can mean a table: its own, and those of the tables whose partition it is.
 */
const listNames = ({ name, isPartition, ancestors }: CatalogTable): readonly string[] =>
  isPartition ? [name, ...ancestors] : [name];

/** Returns what the feed file selects. A table without a row filter has that of its nearest ancestor. */
export function selectWanted(keys: SelectionKeys, state: RegionState): Pick<FeedSetup, 'wanted' | 'outerPartitions'> {
  const read = state.subscription?.publications ?? [keys.publication];
  const published = new Map(state.publications.flatMap(({ name, tables }) => (read.includes(name) ? [...tables] : [])));
  const describe = ({ name, ancestors }: CatalogTable): TablePart => ({
    filter: [name, ...ancestors].map((one) => getOwn(keys.filters, one)).find((filter) => filter !== undefined),
    columns: published.get(name)?.columns,
  });
  const included = state.catalog.filter((table) => !listNames(table).some((name) => keys.excluded.has(name)));
  const selected = included.filter((table) => isSentUnderOwnName(table, published));
  const tables = new Map(selected.map((table) => [table.name, describe(table)]));
  return {
    wanted: { name: choosePublication({ name: keys.publication, tables }, state), tables },
    outerPartitions: included.flatMap((table) =>
      listNames(table).some((name) => tables.has(name)) ? [] : table.outerPartitions,
    ),
  };
}

/**
 * Changes have the name of the table that stores the row, unless a publication has the option
 * `publish_via_partition_root`.
 */
function isSentUnderOwnName(table: CatalogTable, published: Selection['tables']): boolean {
  const sent = listNames(table).find((name) => published.has(name));
  return sent === undefined ? !table.isPartitioned : sent === table.name;
}

function choosePublication({ name, tables }: Selection, { catalog, subscription, manageIq }: RegionState): string {
  if (name !== manageIqPublication) return name;
  if (subscription?.publications.includes(ownPublication) === true) return ownPublication;
  return manageIq === undefined || isManageIqSelection(tables, catalog) ? name : ownPublication;
}

/** Returns the names of a table and of its partitions; none if the region has no such table. */
export function listWithPartitions({ catalog }: FeedSetup, table: string): readonly string[] {
  return catalog.filter((one) => listNames(one).includes(table)).map(({ name }) => name);
}

/** Returns a setup that wants only one change: the table is added as the feed file selects it, or it is dropped. */
export function narrowToTable(setup: FeedSetup, table: string, change: 'add' | 'drop'): FeedSetup {
  const name = namePresentPublication(setup);
  const tables = new Map(findPublication(setup)?.tables);
  for (const one of listWithPartitions(setup, table)) {
    const part = setup.wanted.tables.get(one);
    if (change === 'drop') tables.delete(one);
    else if (part !== undefined) tables.set(one, part);
  }
  const subscription = setup.subscription && { ...setup.subscription, publications: [name] };
  return { ...setup, wanted: { name, tables }, subscription, outerPartitions: [], missingOptions: {} };
}
