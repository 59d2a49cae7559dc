// Decides the statements that give a region the wanted publication, and let the subscription's role read its tables.
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { compareSelections } from '../desired/differences.ts';
import { findOwnerOfUnreadableNewTables } from '../desired/manageiq.ts';
import {
  findPublication,
  listUnreadableTables,
  listWantedTables,
  type FeedSetup,
  type Publication,
} from '../desired/setup.ts';
import { formatNames, type InspectedRegion } from '../findings/finding.ts';
import {
  formatPublicationSql,
  formatPublishedTable,
  formatTableName,
  publishWithoutTruncateOption,
} from '../publication.ts';
import { creationComment } from '../../../meta/feed/marks.ts';

type RegionStep = Readonly<{ on: 'region'; summary: string; statements: readonly string[] }>;

/** The grants come last, so that a copy that has been failing for lack of them already finds its row filter. */
export function planPublication(region: InspectedRegion): readonly RegionStep[] {
  const present = findPublication(region.setup, region.setup.wanted.name);
  return [
    ...(present === undefined ? planCreation(region) : planChange(region, present)),
    ...planGrants(region),
    ...planDefaultGrant(region),
  ];
}

function inTransaction(summary: string, statements: readonly string[]): readonly RegionStep[] {
  return statements.length === 0 ? [] : [{ on: 'region', summary, statements: ['begin', ...statements, 'commit'] }];
}

function planCreation({ setup: { wanted }, number }: InspectedRegion): readonly RegionStep[] {
  return inTransaction(`create the publication ${wanted.name} in region ${number} with ${wanted.tables.size} tables`, [
    formatPublicationSql(wanted),
    `comment on publication ${quoteIdentifier(wanted.name)} is ${quoteLiteral(creationComment)}`,
  ]);
}

function planChange({ setup, number }: InspectedRegion, present: Publication): readonly RegionStep[] {
  const { added, removed, refiltered } = compareSelections(present, setup.wanted);
  const words = Object.entries({ add: added, remove: removed, 'change the row filter of': refiltered })
    .filter(([, tables]) => tables.length > 0)
    .map(([verb, tables]) => `${verb} ${formatNames(tables)}`);
  const clauses = words.length === 0 ? [] : listTableClauses(setup, present, [...removed, ...refiltered]);
  if (!present.sendsAllChanges) {
    words.push('send inserts, updates and deletions');
    clauses.push(`set (${publishWithoutTruncateOption})`);
  }
  return inTransaction(
    `change the publication ${present.name} in region ${number}: ${words.join(', ')}`,
    clauses.map((clause) => `alter publication ${quoteIdentifier(present.name)} ${clause}`),
  );
}

/**
 * An entry that stands for its partitions is replaced by them, because a single partition cannot leave such an entry.
 */
function listTableClauses(setup: FeedSetup, { entries, tables }: Publication, outdated: readonly string[]): string[] {
  const dropped = entries.filter((name) => outdated.includes(name) || !tables.has(name));
  const added = listWantedTables(setup)
    .filter(({ name }) => !entries.includes(name) || dropped.includes(name))
    .map(({ name }) => formatPublishedTable(name, setup.wanted.tables.get(name)));
  return [
    ...(dropped.length === 0 ? [] : [`drop table ${dropped.map((name) => formatPublishedTable(name)).join(', ')}`]),
    ...(added.length === 0 ? [] : [`add table ${added.join(', ')}`]),
  ];
}

function planGrants({ setup, number }: InspectedRegion): readonly RegionStep[] {
  const tables = listUnreadableTables(setup);
  if (tables.length === 0) return [];
  const role = quoteIdentifier(setup.reader);
  const grantUsage = `begin if not has_schema_privilege(${quoteLiteral(setup.reader)}, 'public', 'USAGE')
 then grant usage on schema public to ${role}; end if; end`;
  return inTransaction(`let the role ${setup.reader} read ${formatNames(tables)} in region ${number}`, [
    `do ${quoteLiteral(grantUsage)}`,
    `grant select on ${tables.map(formatTableName).join(', ')} to ${role}`,
  ]);
}

function planDefaultGrant({ setup, number }: InspectedRegion): readonly RegionStep[] {
  const owner = findOwnerOfUnreadableNewTables(setup);
  if (owner === undefined) return [];
  return inTransaction(`let the role ${setup.reader} read the tables that ManageIQ will create in region ${number}`, [
    `${formatDefaultPrivileges(owner)} grant select on tables to ${quoteIdentifier(setup.reader)}`,
  ]);
}

export const formatDefaultPrivileges = (owner: string): string =>
  `alter default privileges for role ${quoteIdentifier(owner)} in schema public`;
