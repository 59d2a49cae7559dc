// What a node publishes about Pacemaker and Corosync. Pure.
import * as z from 'zod';
import type { Topic } from '../topic.ts';
import { defectSchema, type Defect } from './server.ts';

export type Placement = { readonly defects: readonly Defect[] };

export const placementTopic: Topic<Placement> = {
  name: 'placement',
  subject: 'its resources',
  schema: z.object({ defects: z.array(defectSchema) }),
};

export const savedCibTopic: Topic<boolean> = { name: 'cib_saved', subject: 'its copy of the CIB', schema: z.boolean() };
