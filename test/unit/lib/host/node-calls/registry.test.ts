import { expect, test } from '@jest/globals';
import { globSync, readFileSync } from 'node:fs';
import { nodeCalls } from '../../../../../cli/services/node-calls.ts';
import { productFolders } from '../../../../../scripts/folders.ts';

test('each call that the product defines is registered once, under its own name', async () => {
  const sources = globSync(`{${productFolders.join()}}/**/*.ts`).map((path) => readFileSync(path, 'utf8'));
  const defined = sources.flatMap((text) => [...text.matchAll(/defineNodeCall\(\{\s+name: '([^']+)'/g)]);
  expect([...nodeCalls.keys()].toSorted()).toEqual(defined.map(([, name]) => name).toSorted());
  for (const [name, load] of nodeCalls) expect((await load()).name).toBe(name);
});
