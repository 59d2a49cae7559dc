// What the agent, the watcher and bootstrap agree on for the handover of a crashed primary's unsent WAL.
// docs/decisions/0072

export const unsentWalPort = 5404;
export const defaultFetchSeconds = 2;

/**
 * The default where the promotion fails without that WAL. Giving up then costs the clients a minute, and the watcher of
 * an overloaded node can be silent for several seconds.
 */
export const defaultRequiredFetchSeconds = 15;

const limitAttribute = 'cfha-wal-fetch-timeout';

type Meta = Readonly<Record<string, string>>;

/**
 * Returns the meta attribute of PostgreSQL's clone, whose change restarts nothing. An empty value stands for one that
 * must not be set.
 */
export const formatFetchLimit = (seconds: number | undefined): Meta => ({ [limitAttribute]: String(seconds ?? '') });

export function parseFetchLimit(meta: Meta): number | undefined {
  const text = meta[limitAttribute] ?? '';
  return /^[1-9]\d{0,5}$/.test(text) ? Number(text) : undefined;
}

/** Returns the nodes in the attribute `walSources`. */
export const parseWalSources = (value: string | undefined): readonly string[] => value?.split(' ') ?? [];
