// Spaces out the logins that the server refuses, because it logs each one.
import type { SessionFailure } from '../../../lib/postgres/client/failure.ts';
import type { QueryResult } from '../../../lib/postgres/client/session.ts';

type Answers = readonly QueryResult[];
/** `key` names the login. `stamp` changes with anything that may have repaired it. */
type Attempt = { readonly key: string; readonly stamp: string | undefined };
type Refusal<T> = Attempt & { readonly answers: T; readonly sinceMs: number; readonly untilMs: number };

type RefusalRule<T> = Readonly<{ isRefused: (answers: T) => boolean; maxPauseMs: number }>;

/** `settings` is left out, because it also stands for any error of a statement. */
export const isRefusal = ({ lockout }: SessionFailure): boolean => lockout !== undefined && lockout !== 'settings';

export const hasRefusal = (answers: Answers): boolean =>
  answers.some((one) => 'failure' in one && isRefusal(one.failure));

export const refusedQueries: RefusalRule<Answers> = { isRefused: hasRefusal, maxPauseMs: 300_000 };

/**
 * Returns a function that asks the server, or repeats its last refusal. The pause is a quarter of the time for which a
 * refusal has lasted.
 */
export function createRefusalMemory<T>(
  readClockMs: () => number,
  { isRefused, maxPauseMs }: RefusalRule<T>,
): (attempt: Attempt, ask: () => Promise<T>) => Promise<T> {
  const refusals = new Map<string, Refusal<T>>();
  return async (attempt, ask) => {
    const nowMs = readClockMs();
    const known = refusals.get(attempt.key);
    const last = known?.stamp === attempt.stamp ? known : undefined;
    if (last !== undefined && nowMs < last.untilMs) return last.answers;
    const answers = await ask();
    const sinceMs = last?.sinceMs ?? nowMs;
    const untilMs = nowMs + Math.min((nowMs - sinceMs) / 4, maxPauseMs);
    if (isRefused(answers)) refusals.set(attempt.key, { ...attempt, answers, sinceMs, untilMs });
    else refusals.delete(attempt.key);
    return answers;
  };
}
