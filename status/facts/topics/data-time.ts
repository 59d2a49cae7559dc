// What a delayed reader publishes about the time of its data. Pure.
import { readTopic, type MeasuredNode, type Measurements, type Topic } from '../topic.ts';

import * as z from 'zod';

/**
 * `behindSeconds` while the replay keeps exactly its delay, because a published value must be constant while all is
 * well.
 */
const schema = z.union([
  z.object({ behindSeconds: z.int().min(0).max(1e6) }),
  z.object({ atSeconds: z.int().min(0).max(1e11) }),
]);

export type DataTime = z.infer<typeof schema>;

export const dataTimeTopic: Topic<DataTime> = { name: 'data-time', subject: 'the time of its data', schema };

/**
 * Returns the time up to which a delayed reader has the commits; undefined for other nodes, and without a measurement.
 */
export function readDataTime(measurements: Measurements | undefined, node: MeasuredNode, now: Date): Date | undefined {
  const reading = readTopic(measurements, node, dataTimeTopic);
  if (!('value' in reading)) return undefined;
  const { value } = reading;
  return new Date('atSeconds' in value ? value.atSeconds * 1000 : now.getTime() - value.behindSeconds * 1000);
}
