// Builds packages for tests, of this checkout or of a commit.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../checkout.ts';

export type Packages = Readonly<{ deb: string; rpm: string }>;

/** Runs scripts/package in a checkout with these arguments, and returns the paths that it prints. */
export function runPackaging(checkout: string, args: readonly string[], env = process.env): readonly string[] {
  return execFileSync(join(checkout, 'scripts/package'), ['--quick', ...args], { encoding: 'utf8', env })
    .trim()
    .split('\n');
}

export function makePackages(checkout: string, ...args: readonly string[]): Packages {
  const [deb = '', rpm = ''] = runPackaging(checkout, args);
  return { deb, rpm };
}

/** Makes `folder` a checkout of the present commit, with a copy of the npm packages. */
export function cloneRepository(folder: string): void {
  execFileSync('git', ['clone', '--quiet', '--shared', '--config', 'advice.detachedHead=false', root, folder]);
  execFileSync('cp', ['--archive', '--reflink=auto', join(root, 'node_modules'), folder]);
}
