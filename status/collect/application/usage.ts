// Learns which logins the application uses. No setting names them, and a role that is barred on purpose is no outage.
// Pure.
import type { BarredLogin, Barrier } from '../../facts/topics/application.ts';
import { findLoginBarrier } from './barriers.ts';
import type { ApplicationCatalog, LoginFacts } from './catalog.ts';

/** By the key of the login. `usedMs`: when it was last in use without a barrier, by the monotonic clock. */
export type Usage = ReadonlyMap<string, Pick<LoginFacts, 'addresses' | 'writes'> & { readonly usedMs: number }>;

export type TrackedLogin = LoginFacts & { readonly barrier: Barrier | undefined; readonly usedMs: number };

/** A barred login cannot show that it is still wanted, so it is remembered for longer. */
const memoryMs = { open: 600_000, barred: 86_400_000 } as const;

type Clocks = Readonly<Record<'nowMs' | 'monotonicMs', number>>;

export const isInUse = ({ usedMs }: { readonly usedMs: number }): boolean => usedMs > -Infinity;

export function trackLogins(
  usage: Usage,
  { logins, rules }: ApplicationCatalog,
  { nowMs, monotonicMs }: Clocks,
): readonly TrackedLogin[] {
  const visited = new Set(logins.filter(({ addresses }) => addresses.length > 0).map(({ database }) => database));
  return logins.map((login) => {
    const before = usage.get(login.key) ?? { ...login, usedMs: -Infinity };
    const addresses = login.addresses.length === 0 && isInUse(before) ? before.addresses : login.addresses;
    const barrier = findLoginBarrier({ ...login, addresses }, rules, nowMs);
    const counts = showsUse(barrier, usage.has(login.key));
    const usedMs = counts && isActive(login, before.writes, visited) ? monotonicMs : before.usedMs;
    const isRecent = monotonicMs - usedMs < memoryMs[barrier === undefined ? 'open' : 'barred'];
    return { ...login, addresses, barrier, usedMs: isRecent ? usedMs : -Infinity };
  });
}

/**
 * True if the sessions of a login show that it is in use. A limit is reached through use, and sessions that a new
 * watcher finds have started before the barrier. But a read-only role may be meant to have sessions.
 */
function showsUse(barrier: Barrier | undefined, isKnown: boolean): boolean {
  if (barrier === undefined || barrier === 'role limit' || barrier === 'database limit') return true;
  return !isKnown && barrier !== 'read-only';
}

/** Short sessions are rarely seen, so the writes of an unseen client count as the owner's. */
function isActive(
  { addresses, isOwner, writes, database }: LoginFacts,
  formerWrites: number,
  visited: ReadonlySet<string>,
): boolean {
  return addresses.length > 0 || (isOwner && writes > formerWrites && !visited.has(database));
}

/** Returns the barred logins, those that the application surely needs first. */
export function listBarredLogins(all: readonly TrackedLogin[]): readonly BarredLogin[] {
  const logins = all.filter((one) => one.isPresumed || isInUse(one));
  const open = logins.filter(({ barrier }) => barrier === undefined);
  const judgeNeed = (login: TrackedLogin): BarredLogin['needed'] => {
    if (!isInUse(login)) return open.length === 0 ? 'yes' : 'no';
    return login.isOwner || !open.some((one) => one.database === login.database && isInUse(one)) ? 'yes' : 'maybe';
  };
  const barred = logins.flatMap((one) =>
    one.barrier === undefined
      ? []
      : { role: one.role, database: one.database, barrier: one.barrier, needed: judgeNeed(one) },
  );
  return ['yes', 'maybe', 'no'].flatMap((need) => barred.filter(({ needed }) => needed === need));
}
