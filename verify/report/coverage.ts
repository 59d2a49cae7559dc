// Finds what a run of `cfha verify` has not tested, so that a passed report promises no more than was measured.
import type { DrillResult } from '../drills/result.ts';
import type { VerificationResult } from '../verification-result.ts';

export type KnownDrill = Pick<DrillResult, 'name' | 'says'>;
export type UntestedDrill = KnownDrill & { readonly because: string };

/** Returns those of all known drills that have not run, each with the reason. */
export function listUntestedDrills(
  { drills, refused }: VerificationResult,
  known: readonly KnownDrill[],
): readonly UntestedDrill[] {
  return known.flatMap(({ name, says }) => {
    const result = drills.find((one) => one.name === name);
    if (result === undefined) return { name, says, because: refused ?? 'not requested' };
    return result.played === undefined ? { name, says, because: result.because.join('; ') } : [];
  });
}

/** A pair of sites logs no phase `fenced`, but its drill `power` uses the fence device. */
function hasUsedFencing({ name, played }: DrillResult): boolean {
  return played !== undefined && (name === 'power' || played.phases.some(({ phase }) => phase === 'fenced'));
}

/** Returns the limits of the verdict, as sentences; none if every drill has run. */
export function describeCoverage(result: VerificationResult, known: readonly KnownDrill[]): readonly string[] {
  const untested = listUntestedDrills(result, known);
  if (untested.length === 0) return [];
  const count = `Not tested: ${untested.length} of ${known.length} drills.`;
  if (!untested.some(({ name }) => name === 'fence')) return [count];
  const hasFenced = result.drills.some(hasUsedFencing);
  return [count, hasFenced ? 'Fencing was not tested for each node.' : 'Fencing was not tested.'];
}
