// A task of the watcher that changes something. A `Measurer` only reads, and so also runs in the service that never acts.
import { formatErrorMessage } from '../lib/host/system-error.ts';
import type { Topic } from '../status/facts/topic.ts';
import { startMeasuring, type MeasureContext, type Measurer, type Measuring } from './measurer.ts';

export type Actor<T = unknown> = Pick<Measurer, 'intervalMs' | 'limitMs'> & {
  /** Where the actor tells the other nodes its result or its failure. */
  readonly topic: Pick<Topic<T>, 'name' | 'perRole'>;
  /** The CIB of the context is some seconds old, and its agent may be another than cfpgsql. So read it again before a change. */
  readonly act: (context: MeasureContext) => Promise<T | undefined>;
};

/** Repeats an actor as a measurement is repeated, and logs each new failure. */
export function startActing({ act, ...schedule }: Actor, readClockMs: () => number): Measuring {
  let lastFailure: string | undefined;
  const measure = async (context: MeasureContext): Promise<unknown> => {
    try {
      const result = await act(context);
      lastFailure = undefined;
      return result;
    } catch (error) {
      const failure = formatErrorMessage(error);
      if (failure !== lastFailure) context.log(`the task ${schedule.topic.name} has failed: ${failure}`);
      lastFailure = failure;
      throw error;
    }
  };
  return startMeasuring({ ...schedule, measure }, readClockMs);
}
