// The failures of work in the background. None of them may end the watcher, and each is logged and published.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';

export type Failures = {
  /** Records the result of a work; `error` is undefined after a success. */
  readonly note: (work: string, error: unknown) => void;
  /** Never throws. Returns undefined after a failure. */
  readonly attempt: <T>(work: string, run: () => T | Promise<T>) => Promise<T | undefined>;
  readonly list: () => string[];
};

/** The time for which the failure of a work that is not repeated stays visible. */
const shownMs = 600_000;

export function createFailures(log: (line: string) => void): Failures {
  const failures = new Map<string, { readonly says: string; readonly atMs: number }>();
  const note: Failures['note'] = (work, error) => {
    if (error === undefined) return void failures.delete(work);
    const says = `${work}: ${formatErrorMessage(error)}`;
    if (!failures.has(work)) log(`the reset of connections has a failure in ${says}`);
    failures.set(work, { says, atMs: monotonicMs() });
  };
  return {
    note,
    attempt: async (work, run) => {
      try {
        const result = await run();
        note(work, undefined);
        return result;
      } catch (error) {
        note(work, error);
        return undefined;
      }
    },
    list: () => {
      for (const [work, { atMs }] of failures) if (monotonicMs() - atMs > shownMs) failures.delete(work);
      return [...failures.values()].map(({ says }) => says);
    },
  };
}
