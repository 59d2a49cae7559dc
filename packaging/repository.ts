// Reads the commit, version, time and packager of the sources. These values do not depend on the machine or the time of
// the build.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatVersion, type Release } from './package-contents.ts';

export const repositoryFolder = join(import.meta.dirname, '..');

/**
 * A commit is a release if its subject is this text followed by the version. Git tags are not used, because a clone may
 * lack them.
 */
export const releaseSubject = 'release: set version';

/** `id`: the first 12 digits of the hash. `author` has the form `NAME <ADDRESS>`. */
type Commit = Readonly<{ id: string; committed: Date; author: string; subject: string }>;

/** Git would also find a repository in a parent folder, which is not that of cfha. */
const isCheckout = (): boolean => existsSync(join(repositoryFolder, '.git'));

function runGit(...args: string[]): string {
  return execFileSync('git', ['-C', repositoryFolder, ...args], { encoding: 'utf8' }).trim();
}

/**
 * Returns the commit of a checkout, or of the output of `git archive`; undefined for any other copy of the sources. For
 * a git URL of a known forge, npm downloads such an archive. `git archive` replaces the format in archived-commit.txt
 * by its values (gitattributes(5)).
 */
export function readCommit(): Commit | undefined {
  const archived = readFileSync(join(import.meta.dirname, 'archived-commit.txt'), 'utf8');
  const format = /^\$Format:(.*)\$/.exec(archived)?.[1];
  if (format === undefined) return parseCommit(archived);
  return isCheckout() ? parseCommit(runGit('log', '-1', '--no-show-signature', `--format=${format}`)) : undefined;
}

function parseCommit(text: string): Commit {
  const [hash = '', seconds, author = '', subject = ''] = text.split('\n');
  return { id: hash.slice(0, 12), committed: new Date(Number(seconds) * 1000), author, subject };
}

/** Returns true if git knows of a changed file in these folders, or without arguments in the whole checkout. */
export function hasChanges(...folders: readonly string[]): boolean {
  return isCheckout() && runGit('status', '--porcelain', '--untracked-files=no', '--', ...folders) !== '';
}

/** Returns true if the commit with this id is checked out, and no tracked file has changed since. */
export const isCheckedOutUnchanged = (id: string): boolean => isCheckout() && id === readCommit()?.id && !hasChanges();

/** Returns the version in package.json: that of the last release. */
export function readLastVersion(): string {
  return (JSON.parse(readFileSync(join(repositoryFolder, 'package.json'), 'utf8')) as { version: string }).version;
}

/** Returns the release for the commit of the sources. Without `packager`, the author of the commit is the packager. */
export function readRelease(packager?: string): Release {
  const version = readLastVersion();
  const commit = readCommit();
  if (commit === undefined) throw new Error('the sources name no commit: get them with git clone or git archive');
  const { id, committed, author, subject } = commit;
  const since = subject === `${releaseSubject} ${version}` ? undefined : { committed, commit: id.slice(0, 8) };
  return { version: formatVersion({ version, since }), committed, packager: packager ?? author };
}
