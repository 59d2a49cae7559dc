// Shares one run of a function between simultaneous callers, with a time limit for each caller. While one run of the
// function hangs, no second run starts.

/**
 * `value`: the result of the shared function. `sinceMs`: the caller's time limit has expired, and the function has run
 * for this long.
 */
export type TimedResult<T> = { readonly value: T } | { readonly sinceMs: number };

/**
 * Returns a function that starts `work`, or joins the run that is in progress. That function resolves to the result of
 * `work`. If the caller's time limit expires first, it resolves to the milliseconds since the run started.
 */
export function shareConcurrentCalls<T>(
  work: () => Promise<T>,
  nowMs: () => number,
): (limitMs: number) => Promise<TimedResult<T>> {
  let running: { readonly done: Promise<T>; readonly began: number } | undefined;
  return async (limitMs) => {
    const now = running ?? { done: work(), began: nowMs() };
    if (running === undefined) {
      running = now;
      const end = (): void => void (running = undefined);
      now.done.then(end, end);
    }
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => (timer = setTimeout(() => resolve(undefined), limitMs)));
    try {
      const first = await Promise.race([now.done.then((value) => ({ value })), late]);
      return first ?? { sinceMs: nowMs() - now.began };
    } finally {
      clearTimeout(timer);
    }
  };
}

/** Returns a function that calls `compute` and caches the result for `freshMs` milliseconds. */
export function cacheResult<T>(compute: () => Promise<T>, freshMs: number, nowMs: () => number): () => Promise<T> {
  let last: { readonly at: number; readonly value: Promise<T> } | undefined;
  return () => {
    if (last === undefined || nowMs() - last.at >= freshMs) {
      const value = compute();
      const mine = { at: Infinity, value };
      last = mine;
      // The result's age counts from the start of the call, because the result might already be out of date when the
      // call ends.
      const began = nowMs();
      value.then(
        () => void (mine.at = began),
        () => void (mine.at = -Infinity),
      );
    }
    return last.value;
  };
}
