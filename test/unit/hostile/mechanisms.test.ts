import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { casesOf } from '../../suites/hostile/generated.ts';
import { mechanisms, reversed } from '../../suites/hostile/mechanisms.ts';
import { allScenes } from '../../suites/hostile/other-scenes.ts';
import { proofs } from '../../suites/hostile/proofs.ts';
import { cases } from '../../suites/hostile/server/cases.ts';
import { root } from '../../harness/checkout.ts';

const names = new Set([
  ...[...proofs, ...cases].map(({ name }) => name),
  ...allScenes.flatMap(casesOf).map(({ name }) => name),
]);

describe.each(mechanisms)('without this mechanism: $name', ({ reversals, cases: failing }) => {
  it('a source text is another one', () => {
    for (const reversal of reversals) {
      const source = readFileSync(join(root, reversal.file), 'utf8');
      expect(reversed(source, reversal)).not.toBe(source);
    }
  });
  it('cases of the hostile suite fail, which exist', () => {
    expect(failing.length).toBeGreaterThan(0);
    expect(failing.filter((name) => !names.has(name))).toEqual([]);
  });
});
