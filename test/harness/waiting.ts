// Scenarios wait for a state, never for a time.
import { performance } from 'node:perf_hooks';
import { sleep } from './testbed/processes.ts';

const everyMs = 250;

type Patience = Readonly<{ seconds: number; everyMs?: number }>;
type Question<T> = () => Promise<T> | T;

/** Repeats a question until its answer fits or the time is over, and returns the last answer. */
async function poll<T>(question: Question<T>, fits: (answer: T) => boolean, patience: Required<Patience>): Promise<T> {
  const end = performance.now() + patience.seconds * 1000;
  for (;;) {
    const answer = await question();
    if (fits(answer) || performance.now() > end) return answer;
    await sleep(patience.everyMs);
  }
}

/** Repeats a question until it returns a value, and returns that value. Throws at the deadline. */
export async function waitUntil<T>(
  what: string,
  question: Question<T | undefined | false>,
  seconds: number,
): Promise<T> {
  const isValue = (answer: T | undefined | false): answer is T => answer !== undefined && answer !== false;
  const answer = await poll(question, isValue, { seconds, everyMs });
  expect(isValue(answer), `not within ${seconds} s: ${what}`);
  return answer;
}

/** Repeats a cheap question until the answer is yes. Returns false at the deadline. */
export function becomesTrue(question: Question<boolean>, patience: Patience): Promise<boolean> {
  return poll(question, Boolean, { everyMs: 50, ...patience });
}

/** Repeats a costly question every second until its answer fits. At the deadline the error has the last answer. */
export async function untilFits<T>(what: string, question: Question<T>, fits: (answer: T) => boolean): Promise<T> {
  const seconds = 240;
  const answer = await poll(question, fits, { seconds, everyMs: 1000 });
  if (!fits(answer)) throw new Error(`not within ${seconds} s: ${what}: ${JSON.stringify(answer)}`);
  return answer;
}

/**
 * Does the work and asks meanwhile. The answer must never be no, and at least once yes. Undefined means that the probe
 * has failed.
 */
export async function staysWhile<T>(
  what: string,
  question: Question<boolean | undefined>,
  work: () => Promise<T>,
): Promise<T> {
  const state = { done: false, answered: false };
  const watch = async (): Promise<void> => {
    while (!state.done) {
      const answer = await question();
      expect(answer !== false, `did not stay: ${what}`);
      if (answer) state.answered = true;
      await sleep(everyMs);
    }
  };
  const [watched, worked] = await Promise.allSettled([watch(), Promise.try(work).finally(() => (state.done = true))]);
  if (watched.status === 'rejected') throw watched.reason;
  if (worked.status === 'rejected') throw worked.reason;
  expect(state.answered, `the probe has never answered: ${what}`);
  return worked.value;
}

/** A scenario's claim. */
export function expect(holds: boolean, what: string): asserts holds {
  if (!holds) throw new Error(what);
}
