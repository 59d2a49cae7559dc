import { expect, it } from '@jest/globals';
import { drawJourneys } from '../../suites/bootstrap/apply/journey/draw.ts';
import { dealtSteps, endings, primaryChanges } from '../../suites/bootstrap/apply/journey/steps.ts';

it.each([1, 2, 3, 90])('the journeys of seed %d have each feature and each step', (seed) => {
  const journeys = drawJourneys(seed);
  const played = journeys.flatMap(({ steps }) => steps);
  expect([...dealtSteps, ...primaryChanges, ...endings].filter((step) => !played.includes(step))).toEqual([]);
  for (const feature of ['mode', 'tls', 'monitoring', 'readersVip'] as const)
    expect(new Set(journeys.map(({ full }) => full[feature])).size).toBe(2);
});

it('only the same seed draws the same journeys', () => {
  expect(new Set([1, 1, 2].map((seed) => JSON.stringify(drawJourneys(seed)))).size).toBe(2);
});
