// Decides the statements that make a region's publication contain the tables that the feed file selects.
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import type { Subscription } from '../facts.ts';
import { formatNames, type InspectedRegion } from '../findings/finding.ts';
import { planRegionRowDeletion, type Step } from './init-steps.ts';
import { formatPublishedTable } from '../publication.ts';

/**
 * Returns the steps that add and remove tables. `region.tables` must contain only the added tables, like the result of
 * `readTableAdditions`. The subscription is refreshed whenever its tables differ from the publication, so a repeated command completes an
 * interrupted one.
 */
export function planTableChanges(
  region: InspectedRegion,
  removed: readonly string[],
  subscription: Subscription,
): readonly Step[] {
  const { number, facts, tables } = region;
  const added = tables.map(({ name }) => name);
  const published = [...(facts.publication?.tables ?? []).filter((name) => !removed.includes(name)), ...added];
  const subscribed = Object.keys(subscription.tables);
  const isCurrent = published.length === subscribed.length && published.every((name) => subscribed.includes(name));
  const refresh: Omit<Step, 'region'> = {
    on: 'global',
    summary: `refresh the subscription ${subscription.name}, which copies the rows of added tables; rows of removed tables stay`,
    statements: [`alter subscription ${quoteIdentifier(subscription.name)} refresh publication`],
  };
  return [
    ...planRegionRowDeletion(region),
    ...planPublicationChange(region, removed),
    ...(isCurrent ? [] : [refresh]),
  ].map((step) => ({ ...step, region: number }));
}

function planPublicationChange(region: InspectedRegion, removed: readonly string[]): readonly Omit<Step, 'region'>[] {
  const { number, publication, login, user, filters } = region;
  const added = region.tables.map(({ name }) => name);
  if (added.length + removed.length === 0) return [];
  const alter = `alter publication ${quoteIdentifier(publication)}`;
  const list = (names: readonly string[]) => names.map((name) => formatPublishedTable(name, {})).join(', ');
  const additions = [
    `${alter} add table ${added.map((name) => formatPublishedTable(name, filters)).join(', ')}`,
    ...(login === user ? [] : [`grant select on ${list(added)} to ${quoteIdentifier(login)}`]),
  ];
  const words = [
    ...(added.length === 0 ? [] : [`add ${formatNames(added)}`]),
    ...(removed.length === 0 ? [] : [`remove ${formatNames(removed)}`]),
  ];
  return [
    {
      on: 'region',
      summary: `change the publication ${publication} in region ${number}: ${words.join(', ')}`,
      statements: [
        'begin',
        ...(added.length === 0 ? [] : additions),
        ...(removed.length === 0 ? [] : [`${alter} drop table ${list(removed)}`]),
        'commit',
      ],
    },
  ];
}
