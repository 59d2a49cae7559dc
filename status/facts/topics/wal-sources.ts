// What a node publishes about the nodes whose unsent WAL it could fetch. Pure.
import * as z from 'zod';
import { recordOf } from '../../../lib/record-schema.ts';
import type { Topic } from '../topic.ts';

/** `unreachable`: for each online node that does not offer its WAL, the cause. */
const schema = z.object({ unreachable: recordOf(z.string()) });

export type WalSources = z.infer<typeof schema>;

export const walSourcesTopic: Topic<WalSources> = { name: 'fetch', subject: 'its sources of unsent WAL', schema };
