// Decides from the greetings of the other nodes whose WAL this node can fetch. Pure.
import type { WalSources } from '../../../status/facts/topics/wal-sources.ts';

export type Failure = Readonly<{ because: string; sinceMs: number }>;

type Known = Readonly<{ sources: readonly string[]; failures: ReadonlyMap<string, Failure> }>;

/**
 * A primary is often overloaded just before it crashes, and a watcher may restart. Neither ends its place as a source.
 */
const patienceMs = 30_000;

/** `answers`: for each online node why it has not answered, or undefined. */
export function judgeSources(
  before: Known,
  answers: ReadonlyMap<string, string | undefined>,
  nowMs: number,
): Known & WalSources {
  const failures = new Map<string, Failure>();
  for (const [name, because] of answers)
    if (because !== undefined) failures.set(name, { because, sinceMs: before.failures.get(name)?.sinceMs ?? nowMs });
  const lasting = new Map([...failures].filter(([, { sinceMs }]) => nowMs - sinceMs >= patienceMs));
  const answering = [...answers.keys()].filter((name) => !failures.has(name));
  const sources = [...new Set([...before.sources, ...answering])].filter((name) => !lasting.has(name)).toSorted();
  const unreachable = Object.fromEntries([...lasting].map(([name, { because }]) => [name, because]));
  return { sources, failures, unreachable };
}
