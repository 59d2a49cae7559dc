// Reads the version, time and packager of the packages from git. These values do not depend on the machine or the time of the build.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatVersion, type Release } from './package-contents.ts';

export const repositoryFolder = join(import.meta.dirname, '..');

/** A commit is a release if its subject is this text followed by the version. Git tags are not used, because a clone may lack them. */
export const releaseSubject = 'release: set version';

function runGit(...args: string[]): string {
  return execFileSync('git', ['-C', repositoryFolder, ...args], { encoding: 'utf8' }).trim();
}

/** Returns the release for the checked-out commit. Without `packager`, the author of the commit is the packager. */
export function readRelease(packager = runGit('log', '-1', '--format=%an <%ae>')): Release {
  const { version } = JSON.parse(readFileSync(join(repositoryFolder, 'package.json'), 'utf8')) as { version: string };
  const committed = new Date(Number(runGit('log', '-1', '--format=%ct')) * 1000);
  const released = runGit('log', '-1', '--format=%s') === `${releaseSubject} ${version}`;
  const since = released ? undefined : { committed, commit: runGit('rev-parse', '--short=8', 'HEAD') };
  return { version: formatVersion({ version, since }), committed, packager };
}

/** Returns true if `commit` is checked out, and no tracked file has changed since. */
export function isCheckedOutUnchanged(commit: string): boolean {
  return (
    commit === runGit('rev-parse', '--short=12', 'HEAD') &&
    runGit('status', '--porcelain', '--untracked-files=no') === ''
  );
}
