// Plays drills one after the other, each on a healthy system only.
import type { DrillSituation, Drill } from './drill.ts';
import { playDrill } from './player.ts';
import { reportUnplayedDrill, judgeDrill, type ClientLimits, type DrillResult } from './result.ts';
import type { DrillSystem } from './system.ts';

type DrillSeries<Situation> = {
  /** The primary and the standbys before the first drill. */
  readonly first: Situation;
  readonly limits: ClientLimits;
  readonly progress: (result: DrillResult) => void;
};

export async function playDrills<S extends DrillSituation, State>(
  drills: readonly Drill<S, State>[],
  system: DrillSystem<S, State>,
  series: DrillSeries<S>,
): Promise<readonly DrillResult[]> {
  const results: DrillResult[] = [];
  for (const drill of drills) {
    const obstacle = findObstacleToNextDrill(results, system);
    const result =
      obstacle === undefined
        ? await playIfHealthy(drill, system, series)
        : reportUnplayedDrill(drill, 'not played', { because: obstacle, primary: series.first.primary });
    results.push(result);
    series.progress(result);
  }
  return results;
}

/** Returns why no further drill may be played. */
function findObstacleToNextDrill<S extends DrillSituation, State>(
  results: readonly DrillResult[],
  { subject, context }: DrillSystem<S, State>,
): string | undefined {
  const last = results.find(forbidsFurtherDrills);
  if (last !== undefined)
    return `the drill ${last.name} left the ${subject} in a state in which no further drill is safe`;
  return context.isInterrupted() ? 'interrupted' : undefined;
}

/** True if the system did not recover after this drill, or if the drill `fence` failed: further drills rely on both. */
function forbidsFurtherDrills({ verdict, played, name }: DrillResult): boolean {
  const isDamaged =
    played !== undefined && (played.lacks.length > 0 || played.overlap !== undefined || played.interrupted);
  return isDamaged || (name === 'fence' && verdict === 'broken');
}

async function playIfHealthy<S extends DrillSituation, State>(
  drill: Drill<S, State>,
  system: DrillSystem<S, State>,
  { first, limits }: DrillSeries<S>,
): Promise<DrillResult> {
  const situation = await system.waitUntilHealthy();
  if (typeof situation === 'string')
    return reportUnplayedDrill(drill, 'not played', { because: situation, primary: first.primary });
  const refusal = drill.refuse?.(situation);
  if (refusal !== undefined)
    return reportUnplayedDrill(drill, drill.isRequired === true ? 'not played' : 'refused', {
      because: refusal,
      primary: situation.primary,
    });
  system.context.log(`-- ${drill.name}: ${drill.says}`);
  const result = judgeDrill(drill, await playDrill(drill, situation, system), { situation, limits });
  return { ...result, notes: [...result.notes, ...(system.failback?.notes(result, situation) ?? [])] };
}
