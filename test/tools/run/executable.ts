// Builds dist/cfha if its sources have changed. Two builds differ in their bytes, and a saved region fits only the build that made it.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Sources } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { git, root } from '../../harness/checkout.ts';
import { isOfProduct } from './part-sources.ts';
import { mustRunNode } from './process.ts';

/** Unlike the time of modification, this also differs in a copy of the checkout, whose launcher has the wrong path. */
const readChangeMs = (): number | undefined => statSync(join(root, 'dist/cfha'), { throwIfNoEntry: false })?.ctimeMs;

export async function buildExecutable({ files, hashFiles }: Sources): Promise<void> {
  const hash = hashFiles(files.filter(isOfProduct)) + git('rev-parse', 'HEAD').trim();
  const builtMs = readStore<number>('executable').get(hash);
  if (builtMs !== undefined && builtMs === readChangeMs()) return;
  await mustRunNode('scripts/build.ts');
  writeStore('executable', [[hash, readChangeMs()]]);
}
