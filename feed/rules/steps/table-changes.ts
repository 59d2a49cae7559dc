// Decides the statements that bring a running feed to the wanted tables and rows. Each step follows from the state of
// the servers, so a repeated command completes an interrupted one.
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { createFeedRecord, formatFeedCommentSql, type FeedRecord } from '../continuity.ts';
import { compareReceivedTables } from '../desired/differences.ts';
import { findPublication, isSubscribed, needsMove, type FeedSetup } from '../desired/setup.ts';
import { findSubscription, type GlobalFacts, type Subscription } from '../facts.ts';
import { formatNames, type InspectedRegion } from '../findings/finding.ts';
import { planRegionRowDeletion, type Step, type StepWithoutRegion } from './init-steps.ts';
import { planPublication } from './publication-steps.ts';

/** `region` is a result of `readTableChange`. Returns no steps for a region without a subscription. */
export function planTableChanges(region: InspectedRegion, global: GlobalFacts): readonly Step[] {
  const subscription = findSubscription(global, region.name);
  if (subscription === undefined) return [];
  return [
    ...planRepairRecord(region, global, 'before'),
    ...planPublication(region),
    ...planWaitForSlot(region, subscription),
    ...planRegionRowDeletion(region, global),
    ...planSubscriptionChange(region, subscription),
    ...planRepairRecord(region, global, 'after'),
  ].map((step) => ({ ...step, region: region.number }));
}

/**
 * Returns the tables that have received other changes than the wanted ones. PostgreSQL does not copy a subscribed table
 * again.
 */
function listStaleTables(setup: FeedSetup): readonly string[] {
  const { added, refiltered } = compareReceivedTables(setup);
  const stale =
    findPublication(setup)?.sendsAllChanges === true ? [...added, ...refiltered] : setup.wanted.tables.keys();
  return [...new Set(stale)].filter((name) => isSubscribed(setup, name));
}

/** Each change gives the record another cause, by which a running repair notices it. */
const countChanges = ({ cause = '' }: FeedRecord): number => Number(/ change (\d+)/.exec(cause)?.[1] ?? 0);

/**
 * Records that the feed needs a repair. The record before the change covers an interruption, the one after it a repair
 * in between. A slot cannot pass WAL from a time without its publication, so in that case the record asks for a new
 * slot.
 */
function planRepairRecord(region: InspectedRegion, global: GlobalFacts, when: 'before' | 'after'): StepWithoutRegion[] {
  const { setup, name, facts } = region;
  const stale = listStaleTables(setup);
  if (stale.length === 0) return [];
  const record = findSubscription(global, name)?.record ?? createFeedRecord(facts, global);
  const timeline = findPublication(setup) === undefined ? 0 : record.timeline;
  const cause = `${when} change ${countChanges(record) + 1} of the publication`;
  return [
    {
      on: 'global',
      summary: `${when} the change, record that ${name} needs cfha feed repair for ${formatNames(stale)}`,
      statements: [formatFeedCommentSql(name, { ...record, timeline, isCompared: false, cause })],
    },
  ];
}

/**
 * PostgreSQL looks a publication up as of each change, and fails for good at a change that is older than the
 * publication. So the move waits for the slot's restart_lsn, which does not go back in a crash. The messages keep the
 * WAL of an idle region advancing.
 */
function planWaitForSlot({ setup, number }: InspectedRegion, { slot }: Subscription): readonly StepWithoutRegion[] {
  if (!needsMove(setup) || findPublication(setup) === undefined) return [];
  const block = `declare
 target pg_lsn := pg_current_wal_insert_lsn();
 slot record; confirmed pg_lsn; idle_seconds int := 0;
begin
 loop
  select * into strict slot from pg_replication_slots where slot_name = ${quoteLiteral(slot ?? '')};
  exit when slot.restart_lsn >= target;
  idle_seconds := case when slot.confirmed_flush_lsn = confirmed then idle_seconds + 1 else 0 end;
  if idle_seconds > 60 and not slot.active then raise exception 'the feed is stopped; cfha feed status shows the cause'; end if;
  confirmed := slot.confirmed_flush_lsn;
  perform pg_logical_emit_message(false, 'cfha', ''), pg_sleep(1);
 end loop;
end`;
  const summary = `wait until the global database has all earlier changes of region ${number}; without a backlog, about 30 s`;
  return [{ on: 'region', summary, statements: [`do ${quoteLiteral(block)}`] }];
}

function planSubscriptionChange(
  { setup }: InspectedRegion,
  { name, tables }: Subscription,
): readonly StepWithoutRegion[] {
  const { wanted } = setup;
  const alter = (summary: string, clause: string): StepWithoutRegion => ({
    on: 'global',
    summary: `${summary}, which copies the rows of added tables; rows of removed tables stay`,
    statements: [`alter subscription ${quoteIdentifier(name)} ${clause}`],
  });
  if (needsMove(setup))
    return [
      alter(
        `move the subscription ${name} to the publication ${wanted.name}`,
        `set publication ${quoteIdentifier(wanted.name)}`,
      ),
    ];
  const subscribed = Object.keys(tables);
  const isCurrent = subscribed.length === wanted.tables.size && subscribed.every((table) => wanted.tables.has(table));
  return isCurrent ? [] : [alter(`refresh the subscription ${name}`, 'refresh publication')];
}
