import { expect, it } from '@jest/globals';
import { disagreements } from '../../suites/differential/documented.ts';
import { allScenarios } from '../../suites/differential/scenarios/all.ts';

it('docs/reference/deviations.md and the scenarios name the same deviations', () => {
  expect(disagreements(allScenarios())).toEqual([]);
});
