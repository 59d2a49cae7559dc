// Reads the last versions of a region file from git. They show that a checkout had a change before it took the change
// back.
import { basename } from 'node:path';
import { localExec } from '../../../lib/host/processes/spawn.ts';

/** `untilMs`: when the next version was written. */
export type GitVersion = Readonly<{ text: string; untilMs: number }>;

const mostVersions = 30;

/** Returns none without git, and outside a checkout. */
export async function readGitVersions({
  name,
  folder,
}: Readonly<Record<'name' | 'folder', string>>): Promise<readonly GitVersion[]> {
  const path = `./${basename(name)}`;
  const git = (...args: readonly string[]) => localExec({ argv: ['git', '-C', folder, ...args], timeoutMs: 30_000 });
  const { stdout } = await git(
    'log',
    `--max-count=${mostVersions}`,
    '--no-show-signature',
    '--format=%H %at',
    '--',
    path,
  );
  const versions: GitVersion[] = [];
  let untilMs = Infinity;
  for (const [, commit = '', seconds] of stdout.matchAll(/^([\da-f]+) (\d+)$/gm)) {
    const shown = await git('cat-file', 'blob', `${commit}:${path}`);
    if (shown.code === 0) versions.push({ text: shown.stdout, untilMs });
    untilMs = (Number(seconds) + 1) * 1000;
  }
  return versions;
}
