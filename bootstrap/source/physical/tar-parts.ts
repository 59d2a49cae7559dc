// Finds the parts of a database in a tar file: the data directory, the WAL, the tablespaces and postgresql.conf. The
// preflight applies this to the file's list of members, and the run to the unpacked files. Pure.
import { basename, dirname, join } from 'node:path';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { TarMember } from './tar-reader.ts';

type Entry = Pick<TarMember, 'kind' | 'target'>;

/** The entries by their paths, and the names in each directory. The top is `.`. */
export type Tree = Readonly<{
  entries: ReadonlyMap<string, Entry>;
  children: ReadonlyMap<string, ReadonlySet<string>>;
}>;

/** Returns a member's path below the top of the archive. */
export const toTreePath = (name: string): string => join('.', join('/', name), '.');

export function buildTree(members: readonly (Entry & Pick<TarMember, 'name'>)[]): Tree {
  const [entries, children] = [new Map<string, Entry>(), new Map<string, Set<string>>()];
  for (const member of members) {
    let path = toTreePath(member.name);
    entries.set(path, member);
    // An archive need not list the directories.
    for (; path !== '.'; path = dirname(path)) {
      const [parent, names] = [dirname(path), children.get(dirname(path)) ?? new Set<string>()];
      if (names.has(basename(path))) break;
      children.set(parent, names.add(basename(path)));
      if (!entries.has(parent)) entries.set(parent, { kind: 'directory', target: '' });
    }
  }
  return { entries, children };
}

export const listNames = ({ children }: Tree, directory: string): readonly string[] => [
  ...(children.get(directory) ?? []),
];

function listDirectoriesWith({ entries }: Tree, file: string): readonly string[] {
  return [...entries].flatMap(([path, { kind }]) => (kind === 'file' && basename(path) === file ? dirname(path) : []));
}

export function findDataDirectory(tree: Tree): string {
  const lacksGlobal = (path: string): number => Number(!tree.entries.has(join(path, 'global')));
  const measure = (path: string): number => (path === '.' ? 0 : path.length);
  const [data] = listDirectoriesWith(tree, 'PG_VERSION').toSorted(
    (one, other) => lacksGlobal(one) - lacksGlobal(other) || measure(one) - measure(other),
  );
  if (data === undefined) throw new OperationalError('the tar contains no data directory');
  return data;
}

export const segmentName = /^[0-9A-F]{24}$/;

/** A link to the WAL or a tablespace has another host's path. The tar file has that path without its first parts. */
function listCandidates(link: string, target: string, data: string): readonly string[] {
  if (!target.startsWith('/')) return [join(dirname(link), target, '.')];
  const [parts, above] = [target.split('/').filter((part) => part !== ''), data.split('/')];
  return parts.flatMap((_, n) => [...above, ''].map((_, m) => join(...above.slice(0, m), ...parts.slice(n))));
}

/** `link`: its place in the data directory. `path`: where its files are. `target`: empty if `link` is a directory. */
export type Part = Readonly<{ link: string; path: string; target: string }>;

function findPart(tree: Tree, link: string, data: string, content: RegExp): Part | undefined {
  const { kind, target = '' } = tree.entries.get(link) ?? {};
  if (kind !== 'link') return kind === 'directory' ? { link, path: link, target: '' } : undefined;
  const path = listCandidates(link, target, data).find(
    (one) => one !== data && listNames(tree, one).some((name) => content.test(name)),
  );
  return path === undefined ? undefined : { link, path, target };
}

function requireHarmless({ entries }: Tree, parts: readonly Part[]): void {
  if (new Set(parts.map(({ path }) => path)).size < parts.length)
    throw new OperationalError('two tablespaces lead to the same directory of the tar');
  for (const [path, { kind, target }] of entries) {
    if (kind === 'other')
      throw new OperationalError(`the tar contains ${path}, which is neither a file nor a directory`);
    if (kind === 'link' && /^\/|(^|\/)\.\.(\/|$)/.test(target) && !parts.some(({ link }) => link === path))
      throw new OperationalError(
        `the tar contains a link that points outside: ${path} -> ${target}. Pack that target too, or use tar --dereference`,
      );
  }
}

/** `config`: the directory of postgresql.conf. */
export type Parts = Readonly<{
  data: string;
  wal: Part | undefined;
  tablespaces: readonly Part[];
  config: string | undefined;
}>;

/** Throws `OperationalError` for an archive that must not be used. */
export function findParts(tree: Tree): Parts {
  const data = findDataDirectory(tree);
  const links = join(data, 'pg_tblspc');
  const tablespaces = listNames(tree, links)
    .filter((oid) => /^\d+$/.test(oid))
    .flatMap((oid) => findPart(tree, join(links, oid), data, /^PG_\d+_/) ?? []);
  const wal = findPart(tree, join(data, 'pg_wal'), data, segmentName);
  requireHarmless(tree, wal === undefined ? tablespaces : [...tablespaces, wal]);
  const configs = listDirectoriesWith(tree, 'postgresql.conf');
  return { data, wal, tablespaces, config: configs.find((one) => one === data || configs.length === 1) };
}

/** Returns the WAL file in which a base backup starts. */
export const findStartSegment = (backupLabel: string): string | undefined => /\(file (\w{24})\)/.exec(backupLabel)?.[1];

export function parseTablespaceMap(text: string): readonly Readonly<{ oid: string; location: string }>[] {
  const lines = [...text.matchAll(/^(\d+) (.*)$/gm)];
  return lines.map(([, oid = '', location = '']) => ({ oid, location: location.replaceAll('\\\\', '\\') }));
}
