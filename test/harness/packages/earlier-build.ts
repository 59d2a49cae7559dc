// The executable of an earlier commit, built by the Node.js and the packages of that commit.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { releaseSubject } from '../../../packaging/repository.ts';
import { root } from '../checkout.ts';
import { expect } from '../waiting.ts';
import { cloneRepository } from './packages.ts';

/** Returns the commit of a release. By default it is the last release whose version is not that of the present commit. */
export function findRelease(version = ''): string {
  const log = (...args: string[]) => execFileSync('git', ['-C', root, 'log', ...args], { encoding: 'utf8' }).trim();
  const present = log('-1', '--format=%s');
  const releases = log(`--grep=^${releaseSubject} ${version}`, '--format=%H %s').split('\n');
  const commit = releases.find((line) => !line.endsWith(` ${present}`))?.slice(0, 8) ?? '';
  expect(commit !== '', 'the history has no earlier release; in a shallow clone, run git fetch --unshallow');
  return commit;
}

/** Returns the path of the executable of the release that `findRelease` finds. */
export const buildRelease = (version = ''): string => buildCommit(findRelease(version));

/** Returns the path. A commit does not change, so its executable stays in dist/. */
export function buildCommit(commit: string): string {
  const executable = join(root, `dist/cfha-${commit}`);
  if (existsSync(executable)) return executable;
  const checkout = mkdtempSync(join(root, 'dist/.earlier-'));
  try {
    cloneRepository(checkout);
    execFileSync('git', ['-C', checkout, 'checkout', '--quiet', commit]);
    execFileSync('scripts/with-node', ['scripts/build.ts'], { cwd: checkout });
    renameSync(join(checkout, 'dist/cfha'), executable);
    return executable;
  } finally {
    rmSync(checkout, { recursive: true });
  }
}
