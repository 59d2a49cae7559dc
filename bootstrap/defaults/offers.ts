// Separates drift from offers. An offer is a default that is newer than the release that built the region. Bootstrap
// applies both.
import { findUnreachedGoals, type UnreachedGoal } from '../engine/output/run-result.ts';
import type { RegionContext } from '../context.ts';
import type { Facts, HostFacts } from '../look/facts.ts';
import type { Goal } from '../engine/goal.ts';
import { release010 } from './release-0.1.0.ts';
import { release100 } from './release-1.0.0.ts';
import { release120 } from './release-1.2.0.ts';
import { release130 } from './release-1.3.0.ts';

/** The oldest release comes first. */
const earlierReleases = [release010, release100, release120, release130];

/**
 * Returns the unreached goals. Drift is what the hosts would still lack if they had today's defaults; the rest is
 * offered.
 */
export function separateOffers<F extends Facts>(
  context: RegionContext,
  goals: readonly Goal<F>[],
  facts: F,
): Readonly<Record<'drift' | 'offers', readonly UnreachedGoal<F>[]>> {
  const releases = earlierReleases.filter(({ hasBuilt }) => hasBuilt(facts, context));
  const changes = releases.flatMap(({ changedDefaults }) => changedDefaults);
  const renew = (found: HostFacts): HostFacts =>
    changes.reduce((host, change) => ({ ...host, ...change(host, context) }), found);
  const hosts = Object.fromEntries(Object.entries(facts.hosts).map(([name, host]) => [name, renew(host)]));
  const known = goals.filter(({ id }) => !releases.some(({ unknownGoals }) => unknownGoals.includes(id)));
  const drift = findUnreachedGoals(known, { ...facts, hosts });
  const drifted = new Set(drift.flatMap(({ lacks }) => lacks));
  const offers = findUnreachedGoals(goals, facts)
    .map((one) => ({ ...one, lacks: one.lacks.filter((lack) => !drifted.has(lack)) }))
    .filter(({ lacks }) => lacks.length > 0);
  return { drift, offers };
}
