// Reads the pages of the project.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../harness/checkout.ts';

export const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** The paths of all pages, from the root of the project. */
export const pages: readonly string[] = [
  ...readdirSync(root),
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`),
].filter((name) => name.endsWith('.md'));
