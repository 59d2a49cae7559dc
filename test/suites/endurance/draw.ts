// Draws the life of a region from a seed. Pure.
import type { MajorVersion } from '../../harness/postgres/installations.ts';
import { pick, seeded, shuffle } from '../../harness/random.ts';
import { commands, switchover, upgrade } from './events/commands.ts';
import type { Event } from './events/event.ts';
import { crash, faults } from './events/faults.ts';
import type { Shape } from './region.ts';

export type Life = Readonly<{ shape: Shape; events: readonly Event[] }>;

/** `count`: the events on that version. */
export type Wanted = Readonly<{ count: number; mode: Shape['mode']; version?: MajorVersion | undefined }>;

/** The versions that nodes can get, from the oldest. */
const versions = [13, 14, 15, 16, 17, 18] as const;

/** Most faults of age need many changes of roles. */
const deck = [...faults, ...commands, switchover, switchover, switchover, crash];

/**
 * The deck is dealt whole before an event returns. The region leaves its version by an upgrade after its events, and
 * then changes roles twice. A region of the newest version begins that way instead.
 */
export function drawLife(seed: number, { count, mode, version: wanted }: Wanted): Life {
  const random = seeded(seed);
  const drawn = pick(random, versions);
  const version = wanted ?? drawn;
  const rounds = Array.from({ length: Math.ceil(count / deck.length) }, () => shuffle(random, deck));
  const own = rounds.flat().slice(0, count);
  const others = shuffle(random, [crash, switchover]);
  const next = versions.find((one) => one > version);
  if (next !== undefined) return { shape: { mode, from: version, to: next }, events: [...own, upgrade, ...others] };
  const from = versions.findLast((one) => one < version) ?? version;
  return { shape: { mode, from, to: version }, events: [...others, upgrade, ...own] };
}
