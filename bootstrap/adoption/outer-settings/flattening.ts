// Turns a configuration file of PostgreSQL into one text that means the same in any directory. Only the service user
// may call these functions. They throw `OperationalError` if a file cannot be read.
import { dirname, resolve } from 'node:path';
import { isPresent, leadsToDirectory, listMatching, resolvePath } from '../../../lib/host/files/tree.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { limits } from '../../../lib/limits.ts';
import { quoteToken, splitEntries, splitFields, type Token } from '../../../region/access/access-tokens.ts';
import { parseLine, readLines } from '../../source/physical/settings-files.ts';

/** How the files are reached. `listIncluded` returns those that a directive such as `include_dir` names. */
export type FileReader = Readonly<{
  read: (file: string) => readonly string[];
  listIncluded: (directive: string, target: string) => readonly string[];
}>;

type Place = Readonly<{ reader: FileReader; file: string; depth: number }>;
type Directive = Readonly<{ name: string; value: string }>;
type Flatten = (place: Place) => readonly string[];

const includeDirectives: readonly string[] = ['include', 'include_if_exists', 'include_dir'];
const firstVersionWithIncludedRules = 16;

/** Without these settings, a server finds its files in the data directory. */
export const placeSettings: readonly string[] = ['data_directory', 'config_file', 'hba_file', 'ident_file'];

/** Both resource agents find their include lines by this comment. */
export const isAgentLine = (line: string): boolean => /^include.*# added by pgsql RA\s*$/.test(line);

function enter({ reader, file, depth }: Place, path: string): Place {
  if (depth >= limits.includeDepth.max)
    throw new OperationalError(`${file} is included more than ${limits.includeDepth.max} levels deep`);
  return { reader, file: resolve(dirname(file), path), depth: depth + 1 };
}

function listIncludedFiles(name: string, target: string): readonly string[] {
  if (name === 'include_dir') return listMatching(target, /^[^.].*\.conf$/s).filter((one) => !leadsToDirectory(one));
  return name === 'include_if_exists' && !isPresent(target) ? [] : [target];
}

const ownDisk: FileReader = { read: readLines, listIncluded: listIncludedFiles };

function inline(from: Place, { name, value }: Directive, flatten: Flatten): readonly string[] {
  return from.reader
    .listIncluded(name, enter(from, value).file)
    .flatMap((file) => [
      `# copied by cfha from ${JSON.stringify(file)}`,
      ...flatten(enter(from, file)),
      `# end of ${JSON.stringify(file)}`,
    ]);
}

/** Returns the lines for postgresql.conf in `data`. The agent's files and cfha.conf change, so they stay included. */
export function flattenSettings(config: string, data: string): readonly string[] {
  const flatten: Flatten = (place) =>
    readLines(place.file).flatMap((line) => {
      const setting = parseLine(line);
      if (placeSettings.includes(setting.name)) return `# removed by cfha: ${line}`;
      if (!includeDirectives.includes(setting.name) || isAgentLine(line)) return line;
      const isOfRegion = resolvePath(enter(place, setting.value).file) === `${resolvePath(data)}/cfha.conf`;
      return isOfRegion ? "include_if_exists 'cfha.conf'" : inline(place, setting, flatten);
    });
  return flatten({ reader: ownDisk, file: config, depth: 0 });
}

const isNameList = ({ value, isQuoted }: Token): boolean => !isQuoted && /^@./s.test(value);

/** A quote at its beginning would turn a group such as +"two words" into a plain name. */
export function formatToken({ value, isQuoted }: Token): string {
  if (isQuoted) return quoteToken(value);
  const plain = /^[a-z]+=/.exec(value)?.[0].length ?? 1;
  return /[\s,#"]|\\$/.test(value) ? value.slice(0, plain) + quoteToken(value.slice(plain)) : value;
}

function findDirective(fields: readonly (readonly Token[])[]): Directive | undefined {
  const [name = '', value = ''] = fields.map(([first]) => first?.value ?? '');
  return fields.length === 2 && includeDirectives.includes(name) ? { name, value } : undefined;
}

/** Returns the lines of pg_hba.conf or pg_ident.conf, with included files and with the names that `@file` lists. */
export function flattenRules(file: string, version: number, reader = ownDisk): readonly string[] {
  const split = (lines: readonly string[]) => splitEntries(lines.join('\n'), version);
  const expand = (from: Place, token: Token): readonly Token[] =>
    isNameList(token)
      ? split(flatten(enter(from, token.value.slice(1)))).flatMap(({ joined }) => splitFields(joined).flat())
      : [token];
  const flatten: Flatten = (place) =>
    split(reader.read(place.file)).flatMap(({ text, joined }) => {
      const fields = splitFields(joined);
      const directive = version >= firstVersionWithIncludedRules ? findDirective(fields) : undefined;
      if (directive !== undefined) return inline(place, directive, flatten);
      if (!fields.flat().some(isNameList)) return text;
      const expanded = fields.map((field) => field.flatMap((token) => expand(place, token)));
      return expanded.map((field) => field.map(formatToken).join(',')).join(' ');
    });
  // A server runs without pg_ident.conf.
  return reader.listIncluded('include_if_exists', file).flatMap(() => flatten({ reader, file, depth: 0 }));
}

export const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
