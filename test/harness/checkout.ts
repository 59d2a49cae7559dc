// The checkout that is tested.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '../..');

/** The results of the checks, which outlast a run. git ignores the folder. */
export const resultsFolder = join(root, '.test-results');

/** The results of the last release, relative to the checkout. */
export const resultsFile = 'test/results.tsv';

export const git = (...args: readonly string[]): string =>
  execFileSync('git', ['-C', root, ...args], { encoding: 'utf8', maxBuffer: Infinity });

/** The number of the commit is the seed of a run. */
export const countCommits = (): number => Number(git('rev-list', '--count', 'HEAD'));
