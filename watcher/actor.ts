// A task of the watcher that changes something. A `Measurer` only reads, and so also runs in the service that never
// acts.
import { formatErrorMessage } from '../lib/host/system-error.ts';
import type { Topic } from '../status/facts/topic.ts';
import type { ActionOf } from '../meta/automatic/actions.ts';
import { listTurnedOff } from '../meta/automatic/turn-off.ts';
import { startMeasuring, type MeasureContext, type Measurer, type Measuring } from './measurer.ts';

export type Actor<T = unknown> = Pick<Measurer, 'intervalMs' | 'limitMs' | 'isUrgent'> & {
  /** Where the actor tells the other nodes its result or its failure. */
  readonly topic: Pick<Topic<T>, 'name' | 'perRole'>;
  /**
   * The CIB of the context is some seconds old, and its agent may be another than cfpgsql. So read it again before a
   * change.
   */
  readonly act: (context: MeasureContext) => Promise<T | undefined>;
  /**
   * Runs in place of `act` while the key `turn_off` has all of the actor's actions: ends its work, and takes back its
   * marks.
   */
  readonly withdraw?: (context: MeasureContext) => unknown;
};

/** Only an actor with declared actions can be started. */
export type DeclaredActor = Actor & { readonly actions: readonly [ActionOf<'watcher'>, ...ActionOf<'watcher'>[]] };

/** Repeats an actor as a measurement is repeated, and logs each new failure. */
export function startActing(
  { act, withdraw, actions, ...schedule }: DeclaredActor,
  readClockMs: () => number,
): Measuring {
  let lastFailure: string | undefined;
  const measure = async (context: MeasureContext): Promise<unknown> => {
    try {
      const turnedOff = listTurnedOff(context.view.meta);
      const isOff = actions.every((name) => turnedOff.includes(name));
      if (isOff) await withdraw?.(context);
      const result = isOff ? undefined : await act(context);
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
