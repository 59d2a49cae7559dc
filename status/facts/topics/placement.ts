// What the primary publishes about the place of the readers' address, and about its return to the preferred node. Pure.
import * as z from 'zod';
import { getOwn } from '../../../lib/own-property.ts';
import { sumFailCounts } from '../../../lib/pacemaker/cib/operations.ts';
import type { NodeView } from '../../../lib/pacemaker/cib/region-view.ts';
import type { ReadersVip } from '../../../lib/pacemaker/placement/readers-vip.ts';
import type { Topic } from '../topic.ts';

/** Without `standby`, the address belongs on the primary. */
export type ReadersChoice = { readonly standby?: string | undefined; readonly because: string };

export const readersTopic: Topic<ReadersChoice> = {
  name: 'readers',
  subject: 'the replay lag of its standbys',
  schema: z.object({ standby: z.string().optional(), because: z.string() }),
  perRole: true,
};

export const hasAddressFailed = ({ attributes }: NodeView, { id }: ReadersVip): boolean =>
  sumFailCounts(attributes, id) === Infinity;

/** What the return waits for, as the primary has found. */
export const returnTopic: Topic<string> = {
  name: 'return',
  subject: 'whether it can hand over',
  schema: z.string(),
  perRole: true,
};

/** The work on a node that a switchover would disturb. */
export const workTopic: Topic<readonly string[]> = {
  name: 'work',
  subject: 'whether other work runs there',
  schema: z.array(z.string()),
};

/** The attribute of the preferred node that counts the returns since it was last the primary for a whole day. */
export const returnCountAttribute = { name: 'cfha-returns', lifetime: 'forever' } as const;

export const maxReturns = 3;

export function countReturns(node: NodeView | undefined): number {
  return Number(getOwn(node?.attributes, returnCountAttribute.name)) || 0;
}
