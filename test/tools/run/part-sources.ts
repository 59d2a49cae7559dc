// The files on which the result of a part depends, and the cases of a suite.
import { dirname } from 'node:path';
import type { Sources } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import type { Entry } from '../../harness/suite/entry.ts';
import type { Part } from './parts.ts';
import { mustRunNode } from './process.ts';

/** Suites that read pages, or run other suites. */
const furtherSources: Readonly<Record<string, RegExp>> = {
  differential: /^docs\/reference\/deviations\.md/,
  docs: /^docs\//,
  hostile: /^test\/unit\//,
  install: /\.md$/,
  newcomer: /^/,
  packages: /\.md$/,
  release: /\.md$/,
  reports: /^docs\//,
  versions: /^test\/suites\/(differential|rejoin|wal|access|conformance|executable)\//,
};

/** All that the executable and the packages are built from. The executable itself has the commit in it, so its hash would never last. */
export const isOfProduct = (file: string): boolean => !/^test\/|\.md$/.test(file);

/** Files that a suite runs or reads without importing them. */
const isRunByHarness = (file: string): boolean =>
  /^test\/(recordings\/|harness\/.*((?<!\.ts)|\/(main|worker)\.ts)$)/.test(file);

function listOwnFiles({ args: [program = ''] }: Part, { files }: Sources): readonly string[] {
  return files.filter((file) => file.startsWith(`${dirname(program)}/`));
}

/** Returns the hash of the product and of a suite's code. A tool or a check reads the whole checkout. */
export function hashPart(part: Part, sources: Sources): string {
  const { files, hashFiles, withImports } = sources;
  if (part.kind !== 'suite') return hashFiles(files);
  const further = files.filter((file) => isRunByHarness(file) || furtherSources[part.name]?.test(file));
  return hashFiles([...files.filter(isOfProduct), ...withImports([...listOwnFiles(part, sources), ...further])]);
}

/** Asks a suite for its cases, once for each version of its code. A tool or a check is one case. */
export async function listCases(part: Part, sources: Sources): Promise<readonly Entry[]> {
  if (part.kind !== 'suite') return [{ name: part.title, level: 'default' }];
  const [store, hash] = [`cases-${part.name}`, hashPart(part, sources)];
  const known = readStore<readonly Entry[]>(store).get(hash);
  if (known !== undefined) return known;
  const cases = JSON.parse((await mustRunNode(...part.args, '--list', '--json')).join('')) as readonly Entry[];
  writeStore(store, [[hash, cases]]);
  return cases;
}
