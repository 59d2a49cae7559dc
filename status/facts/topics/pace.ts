// A node measures rarely while no command asks for the status. Pure.
import * as z from 'zod';
import type { Topic } from '../topic.ts';

/** `attentive`: no measurement is older than its short interval allows. */
export const paceTopic: Topic<'attentive' | 'resting'> = {
  name: 'pace',
  subject: 'its pace',
  schema: z.enum(['attentive', 'resting']),
};

/**
 * The private node attribute with the time of day at which a command has last asked on that node. It causes no
 * transition.
 */
export const askedAttribute = 'cfha-asked';

/** The nodes stay attentive for this time after a change of that attribute. */
export const attentionMs = 300_000;
