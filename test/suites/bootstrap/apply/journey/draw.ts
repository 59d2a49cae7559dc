// Draws the three journeys of a seed. Together they have each feature and each step. Pure.
import { between, pick, seeded, shuffle, type Random } from '../../../../harness/random.ts';
import type { Shape } from './shape.ts';
import { addFeature, dealtSteps, endings, inspection, primaryChanges, type Step } from './steps.ts';

/** `full`: the region with all its features, of which `start` lacks one. */
export type Journey = Readonly<{ start: Shape; full: Shape; steps: readonly Step[] }>;

function drawShapes(random: Random): readonly Shape[] {
  const [asynchronous, plain, unmonitored, withReadersVip, withRepository] = Array.from({ length: 5 }, () =>
    between(random, 0, 2),
  );
  return (['delayed reader', 'reader', 'quorum host'] as const).map((third, n) => ({
    third,
    mode: n === asynchronous ? 'async' : 'sync',
    tls: n !== plain,
    repository: n === withRepository || third === 'delayed reader',
    monitoring: n !== unmonitored,
    readersVip: n === withReadersVip,
    settings: {},
  }));
}

/** Gives each step to one of the journeys that can play it, and have the fewest steps. */
function dealSteps(random: Random, shapes: readonly Shape[]): readonly Readonly<{ full: Shape; steps: Step[] }>[] {
  const hands = shapes.map((full) => ({ full, steps: [] as Step[] }));
  for (const step of shuffle(random, dealtSteps)) {
    const able = shuffle(random, hands).filter(({ full }) => step.needs?.(full) ?? true);
    able.toSorted((a, b) => a.steps.length - b.steps.length)[0]?.steps.push(step);
  }
  return hands;
}

/** A delay needs its repository from the start. */
function drawLateFeature(random: Random, full: Shape): keyof Shape {
  const present = (['tls', 'repository', 'monitoring', 'readersVip'] as const).filter((feature) => full[feature]);
  return pick(random, ['third', ...present.filter((one) => one !== 'repository' || full.third !== 'delayed reader')]);
}

export function drawJourneys(seed: number): readonly Journey[] {
  const random = seeded(seed);
  const changes = shuffle(random, [...primaryChanges, pick(random, primaryChanges)]);
  const ends = shuffle(random, endings);
  return dealSteps(random, drawShapes(random)).map(({ full, steps }, n) => {
    const late = drawLateFeature(random, full);
    const middle = shuffle(random, [...steps, ...changes.slice(n, n + 1)]);
    return {
      full,
      start: { ...full, [late]: late === 'third' ? 'spare' : false },
      steps: [addFeature(late, full), ...middle, inspection, ...ends.slice(n, n + 1)],
    };
  });
}
