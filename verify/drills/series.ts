// Runs drills one after the other. Each drill starts only if the region or pair is healthy.
import { getCurrentChange } from '../../lib/changes/current.ts';
import type { DrillBaseline, Drill } from './drill.ts';
import { runDrill } from './player.ts';
import { buildSkippedDrillResult, judgeDrill, type GapAndLossLimits, type DrillResult } from './result.ts';
import type { SystemUnderTest } from './system.ts';

type DrillSeriesOptions<Baseline> = {
  /** The roles of the hosts before the first drill. */
  readonly first: Baseline;
  readonly limits: GapAndLossLimits;
  readonly progress: (result: DrillResult) => void;
};

/**
 * Returns the named drills and their prerequisites, in the order in which they run. Returns all drills if `names` is
 * empty.
 */
export function selectDrills<D extends Pick<Drill<never, never>, 'name' | 'needs'>>(
  all: readonly D[],
  names: readonly string[],
): readonly D[] | { readonly unknown: string } {
  const unknown = names.find((name) => !all.some((drill) => drill.name === name));
  if (unknown !== undefined) return { unknown };
  if (names.length === 0) return all;
  const wanted = all.flatMap(({ name, needs }) => (names.includes(name) ? [name, needs] : []));
  return all.filter(({ name }) => wanted.includes(name)).map((drill) => ({ ...drill, isRequired: true }));
}

export async function runDrills<S extends DrillBaseline, State>(
  drills: readonly Drill<S, State>[],
  system: SystemUnderTest<S, State>,
  series: DrillSeriesOptions<S>,
): Promise<readonly DrillResult[]> {
  const results: DrillResult[] = [];
  for (const drill of drills) {
    const obstacle = findReasonToStopDrills(results, system);
    const result =
      obstacle === undefined
        ? await runIfHealthy(drill, system, { ...series, results })
        : buildSkippedDrillResult(drill, 'not played', { because: obstacle, primary: series.first.primary });
    results.push(result);
    series.progress(result);
  }
  return results;
}

/** Returns why the remaining drills must be skipped; undefined if the next drill can run. */
function findReasonToStopDrills<S extends DrillBaseline, State>(
  results: readonly DrillResult[],
  { subject, context }: SystemUnderTest<S, State>,
): string | undefined {
  const last = results.find(forbidsFurtherDrills);
  if (last !== undefined)
    return `the drill ${last.name} left the ${subject} in a state in which no further drill is safe`;
  return context.isInterrupted() ? 'interrupted' : undefined;
}

/**
 * Returns true if the region or pair did not recover, if two servers accepted writes at the same time, or if the drill
 * was interrupted. Also returns true if the drill `fence` failed, because later drills rely on fencing.
 */
function forbidsFurtherDrills({ verdict, played, name }: DrillResult): boolean {
  const isDamaged =
    played !== undefined && (played.lacks.length > 0 || played.overlap !== undefined || played.interrupted);
  return isDamaged || (name === 'fence' && verdict === 'broken');
}

/**
 * Returns why a drill must not run although the region or pair is healthy; undefined if it may run. `results`: the
 * results of the earlier drills.
 */
function findRefusal<S, State>(
  { refuse, needs }: Drill<S, State>,
  baseline: S,
  results: readonly DrillResult[],
): string | undefined {
  const isProven = needs === undefined || results.some(({ name, verdict }) => name === needs && verdict === 'held');
  return refuse?.(baseline) ?? (isProven ? undefined : `the drill ${needs} has not passed`);
}

async function runIfHealthy<S extends DrillBaseline, State>(
  drill: Drill<S, State>,
  system: SystemUnderTest<S, State>,
  { first, limits, results }: DrillSeriesOptions<S> & { readonly results: readonly DrillResult[] },
): Promise<DrillResult> {
  const baseline = await system.waitUntilHealthy();
  if (typeof baseline === 'string')
    return buildSkippedDrillResult(drill, 'not played', { because: baseline, primary: first.primary });
  const refusal = findRefusal(drill, baseline, results);
  if (refusal !== undefined)
    return buildSkippedDrillResult(drill, drill.isRequired === true ? 'not played' : 'refused', {
      because: refusal,
      primary: baseline.primary,
    });
  getCurrentChange()?.step({ says: `drill ${drill.name}` });
  system.context.log(`-- ${drill.name}: ${drill.says}`);
  const result = judgeDrill(drill, await runDrill(drill, baseline, system), { baseline, limits });
  return { ...result, notes: [...result.notes, ...(system.failback?.notes(result, baseline) ?? [])] };
}
