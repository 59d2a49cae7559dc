// Reads the product's source, for tests that search all of it.
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../harness/checkout.ts';

/** `code`: the text of the file, without the lines that are comments. */
type Source = Readonly<{ path: string; code: string }>;

export const productSources: readonly Source[] = globSync('*/**/*.ts', {
  cwd: root,
  exclude: ['node_modules', 'dist', 'scripts', 'test'],
}).map((path) => ({ path, code: readFileSync(join(root, path), 'utf8').replaceAll(/^ *(\/\/|\/\*\*|\* ).*$/gm, '') }));
