// The release gate: it opens with `scripts/test --release`, and stays open over runs and repairs until nothing is due.
import { spawnSync } from 'node:child_process';
import { git, resultsFile, root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import type { Listed } from './catalog.ts';
import { listDueInGate } from './choice.ts';
import { changeResults, readResults, type Result } from './results.ts';

/** What all results of a run have in common. */
export type Stamp = Pick<Result, 'commit' | 'at'>;

const butResults = ['--', '.', `:!${resultsFile}`];

/** Throws if the checkout has changes, because a result would then name a commit that was not tested. */
export function makeStamp(): Stamp {
  const changes = git('status', '--porcelain', ...butResults).trimEnd();
  if (changes !== '') throw new Error(`a recorded result names its commit, so commit these files first:\n${changes}`);
  return { commit: git('rev-parse', '--short=8', 'HEAD').trim(), at: new Date().toISOString().replace(/\.\d+/, '') };
}

/** A commit that this clone lacks counts as different. */
const isPresent = (commit: string): boolean =>
  spawnSync('git', ['-C', root, 'diff', '--quiet', commit, ...butResults]).status === 0;

export const listDue = (all: readonly Listed[]): readonly Listed[] =>
  listDueInGate(all, { since: readResults().gate?.at ?? new Date().toISOString(), isPresent });

export function openGate(stamp: Stamp, isRestart: boolean): void {
  const { gate } = readResults();
  if (gate?.state === 'open' && !isRestart) say(`Continuing the gate that began at ${gate.commit}, ${gate.at}`);
  else changeResults(() => ({ gate: { part: 'gate', state: 'open', ...stamp } }));
}

export function closeGate(): void {
  changeResults(({ gate }) => ({ gate: gate && { ...gate, state: 'passed' } }));
  say(`The gate has passed. Commit ${resultsFile}.`);
}
