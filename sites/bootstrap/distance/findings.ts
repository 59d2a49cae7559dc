// Compares the round trips of a pair with its timing, and finds witnesses that stand with a site.
import type { Message } from '../../../region/messages.ts';
import { countWitnessesNeeded, getDefaultLyingWitnessLimit } from '../../lease/majority.ts';
import { calculateLongestRoundTrips } from '../../lease/timing.ts';
import type { SitesFileKeys } from '../schema.ts';
import type { RoundTrip } from './measurement.ts';

type Pair = Pick<SitesFileKeys, 'failover' | 'witnesses'>;
type Timing = Pick<Pair['failover'], 'failures' | 'interval'>;
type Measured = RoundTrip & { readonly ms: number };

export function listDistanceFindings(pair: Pair, trips: readonly RoundTrip[]): Message[] {
  const measured = trips.filter((trip): trip is Measured => trip.ms !== undefined);
  return [
    ...listTimingFindings(pair, measured),
    ...listPlacementFindings(pair, measured),
    ...trips
      .filter(({ ms }) => ms === undefined)
      .map(({ from, to }) => ({ code: 'ROUND_TRIP_UNKNOWN', host: from, to }) as const),
  ];
}

/** Returns one line for each site. */
export function formatRoundTrips(trips: readonly RoundTrip[]): string[] {
  const format = ({ to, ms }: RoundTrip): string => `${to} ${ms === undefined ? 'unknown' : `${ms || 'under 1'} ms`}`;
  return [...Map.groupBy(trips, ({ from }) => from)].map(
    ([from, own]) => `round trips from ${from}: ${own.map(format).join(', ')}`,
  );
}

function calculateLimitMs({ witnesses }: Pair, failover: Timing, to: string): number {
  const { vote, check } = calculateLongestRoundTrips({ failover });
  if (witnesses === undefined) return check;
  return witnesses.hosts.includes(to) ? vote : Math.min(vote, check);
}

const formatTiming = ({ failures, interval }: Timing): string =>
  `failover: { failures: ${failures}, interval: ${interval} }`;

/** A proposed timing also works if the round trips grow by this factor, unless no timing does. */
const headroom = 1.1;

function listTimingFindings(pair: Pair, trips: readonly Measured[]): Message[] {
  const { failures, interval } = pair.failover;
  const listTooLong = (timing: Timing, factor = 1) =>
    trips.filter(({ to, ms }) => factor * ms > calculateLimitMs(pair, timing, to));
  const [worst] = listTooLong(pair.failover).toSorted((a, b) => b.ms - a.ms);
  if (worst === undefined) return [];
  // No time limit grows any further with a longer interval than these.
  const slower = Array.from({ length: 10 }, (_, n) => ({ failures, interval: interval + n + 1 }));
  const [working] = [headroom, 1].flatMap((factor) => slower.filter((one) => listTooLong(one, factor).length === 0));
  const { from: host, to, ms } = worst;
  const limit = Math.floor(calculateLimitMs(pair, pair.failover, to));
  return [{ code: 'ROUND_TRIP_TOO_LONG', host, to, ms, limit, timing: working ? formatTiming(working) : '' }];
}

/**
 * A witness stands with a site if it is as near as a host of the same data centre, and clearly farther from the other
 * site.
 */
const isBeside = (ownMs: number, otherMs: number): boolean => ownMs <= 3 && otherMs >= Math.max(5, 4 * ownMs);

function listPlacementFindings({ witnesses }: Pair, trips: readonly Measured[]): Message[] {
  if (witnesses === undefined) return [];
  const { hosts, lying = getDefaultLyingWitnessLimit(hosts.length) } = witnesses;
  const near = trips.filter(({ from, to, ms }) =>
    trips.some((other) => other.to === to && other.from !== from && isBeside(ms, other.ms)),
  );
  return [...Map.groupBy(near, ({ from }) => from)]
    .filter(([, lost]) => hosts.length - lost.length < countWitnessesNeeded(hosts.length, lying))
    .map(([host, lost]) => ({ code: 'WITNESSES_WITH_SITE', host, witnesses: lost.map(({ to }) => to).join(', ') }));
}
