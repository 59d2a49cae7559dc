import { readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { equal, whyEqual } from '../../tools/mutants/equal.ts';
import { mutantsOf } from '../../tools/mutants/mutations.ts';

it.each(equal)('$file: $change is still a change of one place', ({ file, code, change }) => {
  const path = new URL(`../../../${file}`, import.meta.url);
  const explained = mutantsOf(file, readFileSync(path, 'utf8')).filter((mutant) => whyEqual(mutant) !== undefined);
  expect(explained.filter((mutant) => mutant.code === code && mutant.change === change)).toHaveLength(1);
});
