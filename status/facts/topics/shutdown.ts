// How a command on another node asks the primary's watcher to prepare the shutdown, and the answer. Pure.
import * as z from 'zod';
import type { Topic } from '../topic.ts';

/** Set on the primary's node. The value is the id of the request. */
export const shutdownRequestAttribute = { name: 'cfha-prepare-shutdown', lifetime: 'reboot' } as const;

const schema = z.object({
  id: z.string(),
  /** What would delay the shutdown. */
  blockers: z.array(z.string()).readonly(),
  /** Why the checkpoint has not ended. */
  failure: z.string().optional(),
});

export type ShutdownAnswer = Readonly<z.infer<typeof schema>>;

export const shutdownTopic: Topic<ShutdownAnswer> = { name: 'shutdown', subject: 'its checkpoint', schema };
