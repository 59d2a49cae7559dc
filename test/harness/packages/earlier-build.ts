// The executable of an earlier commit, built by the Node.js and the packages of that commit.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../checkout.ts';
import { findRelease } from '../releases.ts';
import { cloneRepository } from './packages.ts';

/** Returns the path of the executable of the release that `findRelease` finds. */
export const buildRelease = (version?: string): string => buildCommit(findRelease(version).commit);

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
