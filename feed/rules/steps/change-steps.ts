// Decides the statements that pause, resume and remove the feed of a region.
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { findPublication } from '../desired/setup.ts';
import { findSubscription, type GlobalFacts, type RegionFacts, type Subscription } from '../facts.ts';
import type { InspectedRegion } from '../findings/finding.ts';
import { formatTableName } from '../publication.ts';
import type { Step } from './init-steps.ts';
import { formatFeedCommentSql } from '../continuity.ts';
import { formatDefaultPrivileges } from './publication-steps.ts';

/**
 * Returns the steps that disable or enable a subscription; no steps if the subscription already has the wanted state.
 */
export function planEnableOrDisable(region: number, subscription: Subscription, enabled: boolean): readonly Step[] {
  if (subscription.isEnabled === enabled) return [];
  return [
    {
      on: 'global',
      region,
      summary: `${enabled ? 'enable' : 'disable'} the subscription ${subscription.name} in the global database`,
      statements: [`alter subscription ${quoteIdentifier(subscription.name)} ${enabled ? 'enable' : 'disable'}`],
    },
  ];
}

/**
 * Returns the steps that make a subscription skip a transaction. `position`: the LSN at which the transaction ends in
 * the region's WAL. The steps advance the replication origin, which works with all PostgreSQL versions. If the worker
 * has applied the transaction meanwhile, the origin stays unchanged.
 */
export function planSkip(region: number, { name, isEnabled, record }: Subscription, position: string): readonly Step[] {
  const subscription = quoteIdentifier(name);
  return [
    {
      on: 'global',
      region,
      summary: `skip this transaction of region ${region}; afterwards copy its rows: cfha feed repair --region ${region}`,
      statements: [
        ...(record === undefined
          ? []
          : [formatFeedCommentSql(name, { ...record, isCompared: false, cause: `skip to ${position}` })]),
        `alter subscription ${subscription} disable`,
        formatSkipSql(name, position),
      ],
      ...(isEnabled ? { lastly: [`alter subscription ${subscription} enable`] } : {}),
    },
  ];
}

/**
 * Returns a DO block that advances the subscription's replication origin to `position`. The block first waits until it
 * can acquire the origin. The apply worker may hold the origin for a moment after the subscription is disabled.
 */
function formatSkipSql(name: string, position: string): string {
  const target = quoteLiteral(position);
  return `do $do$ declare
 own text := (select 'pg_' || oid from pg_subscription where subname = ${quoteLiteral(name)} and subdbid = (select oid from pg_database where datname = current_database()));
 applied pg_lsn;
begin
 for n in 1..300 loop
  begin
   perform pg_replication_origin_session_setup(own);
   applied := pg_replication_origin_session_progress(false);
   perform pg_replication_origin_session_reset();
   if applied >= ${target} then raise exception 'the global database has applied the transaction meanwhile'; end if;
   perform pg_replication_origin_advance(own, ${target});
   return;
  exception when object_in_use then perform pg_sleep(0.1);
  end;
 end loop;
 raise exception 'the subscription still receives 30 seconds after it was disabled';
end $do$`;
}

/**
 * Returns the steps that drop a subscription but not its slot, for a region that is unreachable or has lost the slot.
 */
export function planDropWithoutSlot(region: number, { name }: Subscription): readonly Step[] {
  return [
    {
      on: 'global',
      region,
      summary: `drop the subscription ${name} in the global database; the replicated rows stay`,
      statements: listDropWithoutSlotSql(name),
    },
  ];
}

/** Returns the statements that drop a subscription without dropping its slot. */
export function listDropWithoutSlotSql(name: string): readonly string[] {
  const subscription = quoteIdentifier(name);
  return [
    `alter subscription ${subscription} disable`,
    `alter subscription ${subscription} set (slot_name = none)`,
    `drop subscription ${subscription}`,
  ];
}

/**
 * Returns the steps that remove a feed: subscription, replication origin, slot, and what `cfha feed init` has created
 * in the region.
 */
export function planFeedRemoval(region: InspectedRegion, global: GlobalFacts): readonly Step[] {
  const { number, name, facts } = region;
  const subscription = findSubscription(global, name);
  return [
    ...(subscription === undefined ? [] : planSubscriptionDrop(number, subscription, facts)),
    ...planRegionCleanup(region, subscription?.slot),
  ];
}

/** Returns the step that drops a subscription, and also its slot if the region still has that slot. */
function planSubscriptionDrop(region: number, subscription: Subscription, { slots }: RegionFacts): readonly Step[] {
  if (!slots.some((slot) => slot.name === subscription.slot)) return planDropWithoutSlot(region, subscription);
  return [
    {
      on: 'global',
      region,
      summary: `drop the subscription ${subscription.name} in the global database and its slot in region ${region}; the replicated rows stay`,
      statements: [`drop subscription ${quoteIdentifier(subscription.name)}`],
    },
  ];
}

function planRegionCleanup(region: InspectedRegion, ownSlot: string | undefined): readonly Step[] {
  const { facts, setup, number } = region;
  // The publication and the role stay if the region has another logical slot: a second global database may be using
  // them.
  if (facts.slots.some(({ name }) => name !== ownSlot)) return [];
  const steps = [
    ...setup.publications
      .filter(({ isCreatedByCfha }) => isCreatedByCfha)
      .map(({ name }) => ({
        summary: `drop the publication ${name}`,
        statements: [`drop publication ${quoteIdentifier(name)}`],
      })),
    ...planRoleRemoval(region),
  ];
  return steps.map(({ summary, statements }) => ({
    on: 'region',
    region: number,
    summary: `${summary} in region ${number}`,
    statements,
  }));
}

/**
 * Returns the step that drops the global server's role in the region, if cfha has created that role. Any other role
 * only loses its right to read the tables, and only if cfha has created the publication.
 */
function planRoleRemoval({
  facts,
  setup,
  tables,
  login,
  user,
}: InspectedRegion): readonly Pick<Step, 'summary' | 'statements'>[] {
  if (facts.login === undefined || login === user) return [];
  const role = quoteIdentifier(login);
  if (facts.login.isCreatedByCfha)
    return [{ summary: `drop the role ${login}`, statements: [`drop owned by ${role}`, `drop role ${role}`] }];
  if (findPublication(setup)?.isCreatedByCfha !== true) return [];
  const statements = [`revoke select on ${tables.map(({ name }) => formatTableName(name)).join(', ')} from ${role}`];
  if (setup.manageIq !== undefined)
    statements.push(`${formatDefaultPrivileges(setup.manageIq.name)} revoke select on tables from ${role}`);
  return [{ summary: `revoke the rights of the role ${login}`, statements }];
}
