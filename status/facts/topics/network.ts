// What a node publishes about its ways to the other nodes. Pure.
import * as z from 'zod';
import { recordOf } from '../../../lib/record-schema.ts';
import type { Topic } from '../topic.ts';

/** The lossy links, as Corosync names them: `node2.link0`. */
export const lossyLinksTopic: Topic<string[]> = {
  name: 'lossy_links',
  subject: 'its network',
  schema: z.array(z.string()),
};

/** `silent`: the socket's error for each node that does not answer. */
const schema = z.object({ port: z.number(), silent: recordOf(z.string()) });

export type Reach = z.infer<typeof schema>;

export const reachTopic: Topic<Reach> = { name: 'reach', subject: 'the ports of the other nodes', schema };
