// What a node publishes about its reset of clients' connections. Pure.
import * as z from 'zod';
import type { Topic } from '../topic.ts';

/** `silent`: the members whose watcher does not answer at the UDP port. */
const schema = z.object({ port: z.number(), silent: z.array(z.string()), failure: z.string().optional() });

export type ConnectionReset = z.infer<typeof schema>;

export const connectionResetTopic: Topic<ConnectionReset> = {
  name: 'reset',
  subject: 'its reset of connections',
  schema,
};
