// Decides the statements that give a feed a new slot. The feed's subscription exists during all steps, and its SQL
// comment (`FeedRecord`) shows that rows may differ. So `cfha feed status` still reports the feed as lost or incomplete
// after an interruption. cfha's role in the region may lack the privilege to drop and create slots. So cfha uses DROP
// and CREATE SUBSCRIPTION of a second, temporary subscription, which logs in with the replication role. These
// statements drop and create the slot in the region as a side effect.
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { listDropWithoutSlotSql } from './change-steps.ts';
import { createFeedRecord, formatFeedCommentSql } from '../continuity.ts';
import { findSubscription, type GlobalFacts } from '../facts.ts';
import type { InspectedRegion } from '../findings/finding.ts';
import { formatSubscriptionSql, type Step } from './init-steps.ts';

const getTemporarySubscriptionName = ({ number }: InspectedRegion): string => `cfha_feed_new_${number}`;

/** Returns the name of the slot of a region's feed, even if the slot does not exist. */
export function getSlotName({ name }: InspectedRegion, global: GlobalFacts): string {
  return findSubscription(global, name)?.slot ?? name;
}

/**
 * Returns the step that stops the feed and drops its slot. The step also drops the temporary subscription of an
 * interrupted repair.
 */
export function planSlotRemoval(region: InspectedRegion, global: GlobalFacts, conninfo: string): Step {
  const { name, number, facts, publication } = region;
  const temporary = getTemporarySubscriptionName(region);
  const slot = getSlotName(region, global);
  const record = { ...createFeedRecord(facts, global), timeline: 0, isCompared: false };
  const stop = [formatFeedCommentSql(name, record), `alter subscription ${quoteIdentifier(name)} disable`];
  const drop = [
    disableStatementLoggingSql,
    `create subscription ${temporary} connection ${quoteLiteral(conninfo)} publication ${quoteIdentifier(publication)} with (connect = false, slot_name = ${quoteLiteral(slot)})`,
    `drop subscription ${temporary}`,
  ];
  const [exists, isInterrupted] = [name, temporary].map((one) => findSubscription(global, one) !== undefined);
  // The slot is dropped only if the feed's subscription or the temporary one exists. Otherwise the slot may belong to
  // another global database.
  const hasOwnSlot = (exists === true || isInterrupted === true) && facts.slots.some((one) => one.name === slot);
  return {
    on: 'global',
    region: number,
    summary: `stop the feed of region ${number}, and drop its slot`,
    statements: [
      ...(exists === true ? stop : []),
      ...(isInterrupted === true ? listDropWithoutSlotSql(temporary) : []),
      ...(hasOwnSlot ? drop : []),
    ],
  };
}

/**
 * Returns the step that creates the slot through a temporary subscription. One transaction then puts that subscription
 * in place of the old one.
 */
export function planSlotCreation(region: InspectedRegion, global: GlobalFacts, conninfo: string): Step {
  const { name, number, facts } = region;
  const temporary = getTemporarySubscriptionName(region);
  const options = ['copy_data = false', 'enabled = false', `slot_name = ${quoteLiteral(getSlotName(region, global))}`];
  return {
    on: 'global',
    region: number,
    summary: `continue the feed of region ${number} with a new slot`,
    statements: [
      disableStatementLoggingSql,
      formatSubscriptionSql({ ...region, name: temporary }, global, { conninfo, options }),
      'begin',
      ...(findSubscription(global, name) === undefined ? [] : listDropWithoutSlotSql(name)),
      `alter subscription ${temporary} rename to ${quoteIdentifier(name)}`,
      formatFeedCommentSql(name, { ...createFeedRecord(facts, global), isCompared: false }),
      `alter subscription ${quoteIdentifier(name)} enable`,
      'commit',
    ],
  };
}
