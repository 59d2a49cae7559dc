// The release gate: what the checkout is as a candidate, and the results that are released with it.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { productFolders } from '../../../scripts/folders.ts';
import { formatSupportPage } from '../../../scripts/pages/support.ts';
import { git, resultsFile, root } from '../../harness/checkout.ts';
import { findRelease } from '../../harness/releases.ts';
import { say } from '../../harness/suite/case.ts';
import type { Candidate } from './expiry.ts';
import { writeReleasedResults, type Result } from './results.ts';

/** What all results of a run have in common. */
export type Stamp = Pick<Result, 'commit' | 'at'>;

const supportPage = 'docs/start/support.md';

/** All files but those that the gate writes. */
const checkoutFiles = ['--', '.', `:!${resultsFile}`, `:!${supportPage}`];

/** What the executable and the packages are built from, apart from their pages. */
const buildFiles = ['--', ...productFolders, 'packaging', 'package*.json', 'scripts', ':!scripts/pages'];

/** Throws if the checkout has changes, because a result would then name a commit that was not tested. */
export function makeStamp(): Stamp {
  const changes = git('status', '--porcelain', ...checkoutFiles).trimEnd();
  if (changes !== '') throw new Error(`a recorded result names its commit, so commit these files first:\n${changes}`);
  return { commit: git('rev-parse', '--short=8', 'HEAD').trim(), at: new Date().toISOString().replace(/\.\d+/, '') };
}

/** Returns a test whether the checkout still has these files of a commit. A commit that this clone lacks differs. */
function compareWith(files: readonly string[]): (commit: string) => boolean {
  const known = new Map<string, boolean>();
  const isSame = (commit: string): boolean =>
    spawnSync('git', ['-C', root, 'diff', '--quiet', commit, ...files]).status === 0;
  return (commit) => known.getOrInsertComputed(commit, isSame);
}

export const readCandidate = (): Candidate => ({
  since: findRelease().at,
  isSameBuild: compareWith(buildFiles),
  isSameCheckout: compareWith(checkoutFiles),
});

/** `results`: those that count. */
export function closeGate(results: readonly Result[]): void {
  writeReleasedResults(results);
  writeFileSync(join(root, supportPage), formatSupportPage(results));
  say(`The gate has passed. Commit ${resultsFile} and ${supportPage}.`);
}
