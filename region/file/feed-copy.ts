// Reads the feed file that the key `feed` names, and derives the copy for the nodes. The copy has only the selected
// regions, and only their passwords, so that the nodes of one region do not learn the passwords of another.
import { stringify } from 'yaml';
import { readFeedFile, type FeedFile } from '../../feed/file/feed-file.ts';
import { findServerPassword } from '../../feed/look/connections.ts';
import { formatProblem, type Problem } from '../../lib/config-file/yaml-file.ts';
import { resolveConfiguredPath } from '../../lib/host/files/transfer.ts';
import { listPossiblePasswords } from '../../lib/postgres/client/passfile.ts';
import { feedServiceFiles } from '../../meta/feed/service.ts';
import type { RegionSpec } from './schema.ts';

/** The texts of the feed file and of its password file on the nodes. */
export type FeedCopy = { readonly text: string; readonly passwords: string };

/** Returns no copy without the key `feed`. Relative paths start at `folder`. */
export function readFeedCopy({ feed }: RegionSpec, folder: string): { feed?: FeedCopy } | { problems: Problem[] } {
  if (feed === undefined) return {};
  const read = readFeedFile(resolveConfiguredPath(folder, feed.file));
  if ('problems' in read) return { problems: read.problems.map((problem) => blameKey(feed.file, problem)) };
  const known = read.spec.regions.map(({ number }) => number);
  const wanted = feed.regions ?? known;
  const unknown = wanted.filter((number) => !known.includes(number));
  if (unknown.length > 0) {
    const expected = `regions of ${feed.file}: ${known.join(', ')}`;
    return { problems: [{ path: 'feed.regions', given: unknown.join(', '), expected }] };
  }
  const regions = read.spec.regions.filter(({ number }) => wanted.includes(number));
  const spec = { ...read.spec, regions, passfile: feedServiceFiles.passwords };
  const text = `# cfha bootstrap overwrites this copy of the feed file.\n${stringify(spec, { aliasDuplicateObjects: false })}`;
  return { feed: { text, passwords: selectPasswordLines({ ...read, spec }) } };
}

function blameKey(file: string, problem: Problem): Problem {
  if (problem.path === 'the file') return { ...problem, path: 'feed.file' };
  return { path: 'feed.file', given: `"${file}" (${formatProblem(problem)})`, expected: 'a valid feed file' };
}

/** Selects lines by their password, not by their host, because the feed file need not name the standbys of a region. */
function selectPasswordLines({ spec: { global, regions, login }, passwords }: FeedFile): string {
  const needed = new Set([
    ...[global, ...regions].map((server) => findServerPassword(passwords, server, server.user)),
    ...regions.map((region) => findServerPassword(passwords, region, login.user)),
  ]);
  const lines = passwords.split('\n').filter((line) => listPossiblePasswords(line).some((one) => needed.has(one)));
  return `${lines.join('\n')}\n`;
}
