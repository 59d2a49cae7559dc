// Refuses a copy of the folder that would undo a change which it has missed.
import { statSync } from 'node:fs';
import { basename } from 'node:path';
import { formatWorkTime } from '../../../lib/changes/work.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import type { Message } from '../../../region/messages.ts';
import { listSecrets } from '../../context.ts';
import { listRemovedNames } from '../../nodes/change.ts';
import type { Comparison, ReviewedRun } from './comparison.ts';
import { formatDifference, isListKey, type Difference } from '../../../lib/changes/difference.ts';
import { compareFiles, parseContent } from './file-differences.ts';
import { hideSecretValues } from '../../../region/file/public-file.ts';
import { findUndoneSecret, findUndoneStart, findUndoneValue, formatOriginLine, type Undone } from './undone.ts';

/** `isWritten` selects the keys that the command writes. */
export async function listRefusals(
  run: ReviewedRun,
  comparison: Comparison,
  isWritten: (key: string) => boolean,
): Promise<readonly Message[]> {
  const { missed, certificates, secrets } = comparison;
  const undone = [
    ...(await dropKnownFromGit(run, comparison, listUndoneValues(run, comparison))),
    ...secrets.flatMap((secret) => findUndoneSecret(missed, secret) ?? []),
    ...certificates.flatMap((wanted) => findUndoneValue(missed, wanted) ?? []),
  ];
  return undone
    .filter(({ wanted }) => isWritten(wanted.key))
    .map(({ entry, wanted, made }) => ({
      code: 'FILE_OUTDATED',
      change: made === undefined ? `the copy is older, and differs in ${wanted.key}` : formatDifference(made),
      by: entry.by,
      time: formatWorkTime(entry.beganMs),
    }));
}

function listUndoneValues({ request }: ReviewedRun, { entries, missed, values }: Comparison): readonly Undone[] {
  const { text, name } = request.file;
  const unseen = missed.slice(missed.findLastIndex((entry) => text.includes(formatOriginLine(entry))) + 1);
  const first = unseen.length === entries.length ? unseen[0] : undefined;
  const savedMs = statSync(name, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
  // --remove is the consent to the loss of its node.
  const removed = listRemovedNames(request.removed);
  return values
    .filter((wanted) => !removed.some((node) => removesNode(wanted, node)))
    .flatMap((wanted) => findUndoneValue(unseen, wanted) ?? findUndoneStart(first, wanted, savedMs) ?? []);
}

function removesNode({ key, before, after }: Difference, node: string): boolean {
  return after === undefined && (key.startsWith(`nodes[${node}]`) || key.endsWith(`.hosts.${node}`) || before === node);
}

/** A checkout that has had the region's present value since its change takes that value back on purpose. */
async function dropKnownFromGit(
  { request, context }: ReviewedRun,
  { applied }: Comparison,
  undone: readonly Undone[],
): Promise<readonly Undone[]> {
  if (undone.length === 0) return [];
  const versions = (await readGitVersions(request.file)).flatMap(({ text, untilMs }) => {
    const { content } = hideSecretValues(parseContent(text), listSecrets(context));
    return content === undefined ? [] : [{ untilMs, differences: compareFiles(applied, content) }];
  });
  const isKnown = ({ entry, wanted }: Undone): boolean =>
    versions.some(
      ({ untilMs, differences }) => untilMs > entry.beganMs && !differences.some((one) => isAboutSame(one, wanted)),
    );
  return undone.filter((one) => !isKnown(one));
}

function isAboutSame(one: Difference, other: Difference): boolean {
  return one.key === other.key && (!isListKey(one.key) || (one.before === other.before && one.after === other.after));
}

/** `untilMs`: when the next version was written. */
export type GitVersion = Readonly<{ text: string; untilMs: number }>;

const mostVersions = 30;

/**
 * Reads the last versions of a region file; none without git, and outside a checkout. They show that a checkout had a
 * change before it took the change back.
 */
async function readGitVersions({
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
