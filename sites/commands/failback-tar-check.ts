// Checks a received tar file before unpacking: no path or link may lead outside the target directory, and the total
// size is limited.
// https://www.gnu.org/software/tar/manual/html_section/verbose.html
import { posix } from 'node:path';

/**
 * The command that lists the members of a tar file from standard input, one per line. Line feeds in names are escaped.
 */
export const listTarMembersArgv = ['tar', '-tvzf', '-', '--numeric-owner', '--quoting-style=escape'] as const;

type TarMember = {
  readonly kind: string;
  readonly mode: string;
  readonly bytes: number;
  readonly name: string;
  readonly target: string | undefined;
};

/**
 * Returns why a tar file must not be unpacked; undefined if it is safe. `maxBytes`: limit for the total size of its
 * files.
 */
export function findTarProblem(listing: string, maxBytes: number): string | undefined {
  const links = new Set<string>();
  let bytes = 0;
  for (const line of listing.split('\n').filter((one) => one !== '')) {
    const member = parseTarMember(line);
    if (member === undefined) return `a member that cannot be read: ${line}`;
    const problem = findTypeOrModeProblem(member) ?? findNameProblem(member, links);
    if (problem !== undefined) return `${member.name}, which ${problem}`;
    bytes += member.bytes;
    if (bytes > maxBytes) return `more than the ${maxBytes} bytes that were announced`;
  }
  return undefined;
}

const tarListingLinePattern = /^(\S)(\S{9})\S? +\d+\/\d+ +(\d+)(,\d+)? +\d{4}-\S+ \S+ (.+)$/;

function parseTarMember(line: string): TarMember | undefined {
  const [, kind = '', mode = '', size = '', device, rest = ''] = tarListingLinePattern.exec(line) ?? [];
  return kind === ''
    ? undefined
    : splitLinkTarget({ kind, mode, bytes: device === undefined ? Number(size) : 0 }, rest);
}

/**
 * Separates a link's name from its target. Returns undefined if the name or the target contains " -> ", which makes the
 * line ambiguous.
 */
function splitLinkTarget(found: Omit<TarMember, 'name' | 'target'>, rest: string): TarMember | undefined {
  const [name = '', target, ...more] = found.kind === 'l' ? rest.split(' -> ') : [rest];
  return more.length > 0 ? undefined : { ...found, name, target };
}

function findTypeOrModeProblem({ kind, mode }: TarMember): string | undefined {
  if (!['-', 'd', 'l'].includes(kind)) return 'is neither a file nor a directory nor a link';
  return /[sStT]/.test(mode) ? 'has a setuid, setgid or sticky bit' : undefined;
}

function findNameProblem({ kind, name, target }: TarMember, links: Set<string>): string | undefined {
  const path = posix.normalize(name).replace(/\/$/, '');
  if (mayEscapeTargetDirectory(name)) return 'has a path outside the target directory';
  if (links.has(path) || listParentDirectories(path).some((parent) => links.has(parent)))
    return 'would be written through a symbolic link';
  if (kind !== 'l') return undefined;
  links.add(path);
  const isOut = target === undefined || mayLinkEscape(path, target);
  return isOut ? 'is a link to a path outside the target directory' : undefined;
}

/**
 * Whether a symbolic link could lead outside the unpacked directory. A `..` is accepted only at the start of the link's
 * target. In `a/..`, `a` could itself be a link, and `..` would then lead to an unknown directory.
 */
function mayLinkEscape(path: string, target: string): boolean {
  return [target.replace(/^(\.\.\/)+/, ''), posix.join(posix.dirname(path), target)].some(mayEscapeTargetDirectory);
}

function mayEscapeTargetDirectory(name: string): boolean {
  const parts = name.split('/');
  return name.startsWith('/') || parts.includes('..') || name.includes('\\');
}

function listParentDirectories(path: string): readonly string[] {
  const parts = path.split('/');
  return parts.slice(1).map((_, end) => parts.slice(0, end + 1).join('/'));
}
