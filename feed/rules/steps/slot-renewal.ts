// Decides the statements that give a feed a new slot. At every moment the subscription exists, with the record that its rows need a
// comparison. A second subscription drops and creates the slot, because the role of cfha at the region may not.
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { withoutRecordsSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { listAbandonmentSql } from './change-steps.ts';
import { createFeedRecord, formatRecordSql } from '../continuity.ts';
import { findSubscription, type GlobalFacts } from '../facts.ts';
import type { Candidate } from '../findings.ts';
import { formatSubscriptionSql, type Step } from './init-steps.ts';

const getSecondName = ({ number }: Candidate): string => `cfha_feed_new_${number}`;

/** Returns the name of the slot of a region's feed, also if the slot is missing. */
export function getSlotName({ name }: Candidate, global: GlobalFacts): string {
  return findSubscription(global, name)?.slot ?? name;
}

/** Returns the step that stops the feed and drops its slot. The step also removes what an interrupted renewal has left. */
export function planSlotRemoval(region: Candidate, global: GlobalFacts, conninfo: string): Step {
  const { name, number, facts, publication } = region;
  const [second, slot] = [getSecondName(region), getSlotName(region, global)];
  const record = { ...createFeedRecord(facts, global), timeline: 0, isCompared: false };
  const stop = [formatRecordSql(name, record), `alter subscription ${quoteIdentifier(name)} disable`];
  const drop = [
    withoutRecordsSql,
    `create subscription ${second} connection ${quoteLiteral(conninfo)} publication ${quoteIdentifier(publication)} with (connect = false, slot_name = ${quoteLiteral(slot)})`,
    `drop subscription ${second}`,
  ];
  const [exists, isInterrupted] = [name, second].map((one) => findSubscription(global, one) !== undefined);
  // Without a subscription here, a slot of this name may belong to another global database.
  const hasOwnSlot = (exists === true || isInterrupted === true) && facts.slots.some((one) => one.name === slot);
  return {
    ...{ on: 'global', region: number, summary: `stop the feed of region ${number}, and drop its slot` },
    statements: [
      ...(exists === true ? stop : []),
      ...(isInterrupted === true ? listAbandonmentSql(second) : []),
      ...(hasOwnSlot ? drop : []),
    ],
  };
}

/** Returns the step that creates the slot, and replaces the subscription in one transaction. */
export function planSlotCreation(region: Candidate, global: GlobalFacts, conninfo: string): Step {
  const { name, number, facts } = region;
  const second = getSecondName(region);
  const options = ['copy_data = false', 'enabled = false', `slot_name = ${quoteLiteral(getSlotName(region, global))}`];
  return {
    ...{ on: 'global', region: number, summary: `continue the feed of region ${number} with a new slot` },
    statements: [
      withoutRecordsSql,
      formatSubscriptionSql({ ...region, name: second }, global, { conninfo, options }),
      'begin',
      ...(findSubscription(global, name) === undefined ? [] : listAbandonmentSql(name)),
      `alter subscription ${second} rename to ${quoteIdentifier(name)}`,
      formatRecordSql(name, { ...createFeedRecord(facts, global), isCompared: false }),
      `alter subscription ${quoteIdentifier(name)} enable`,
      'commit',
    ],
  };
}
