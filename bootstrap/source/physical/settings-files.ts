// Reads the configuration of a physical copy, and inlines what it includes from outside its data directory.
// https://www.postgresql.org/docs/current/config-setting.html#CONFIG-INCLUDES
import { dirname, isAbsolute, resolve } from 'node:path';
import { readBoundedText, readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import { exists } from '../../../lib/host/files/disk.ts';
import { findEntry, leadsToFile, listMatching, resolvePath } from '../../../lib/host/files/tree.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { limits } from '../../../lib/limits.ts';
import { parseConfigText, quoteConfigValue } from '../../../lib/postgres/settings/config-text.ts';
import { findConfig } from '../../../lib/node/data/layout.ts';

/** `data`: without links. `isCopy`: the files outside the data directory are those of the node, not of the source. */
export type Origin = Readonly<{ data: string; isCopy: boolean; version: number }>;

export type Configuration = Origin &
  Readonly<{
    /** The postgresql.conf that was read; undefined if it is lost. */
    source: string | undefined;
    /** The lines that the files in the data directory are to have. */
    files: Map<string, readonly string[]>;
    effective: Map<string, string>;
    /** The includes that could not be read. */
    lost: string[];
  }>;

export const locateMain = ({ data }: Origin): string => `${data}/postgresql.conf`;
export const locateAuto = ({ data }: Origin): string => `${data}/postgresql.auto.conf`;
export const isInside = ({ data }: Origin, path: string): boolean => `${resolvePath(path)}/`.startsWith(`${data}/`);

/** Returns two empty texts for a line without a setting. */
export const parseLine = (line: string): Readonly<{ name: string; value: string }> =>
  parseConfigText(line)[0] ?? { name: '', value: '' };

export const formatLine = (name: string, value: string): string => `${name} = ${quoteConfigValue(value)}`;

export function readLines(path: string): readonly string[] {
  const found = readBoundedText(path, limits.nodeTextFile.max);
  if ('text' in found) return found.text === '' ? [] : found.text.replace(/\n$/, '').split('\n');
  const isClosed = 'problem' in found && found.problem.includes('EACCES');
  throw new OperationalError(
    isClosed ? `the owner of the data cannot read ${path}` : `${path} is not a regular file of at most 16 MB`,
  );
}

/** Debian's server has `data_directory` in a file below /etc. */
function findDebianConfig({ data, version }: Origin): string | undefined {
  const namesData = (path: string): boolean => {
    const named = readLines(path)
      .map(parseLine)
      .findLast(({ name }) => name === 'data_directory');
    return named === undefined ? path.includes('/main/') : resolvePath(resolve('/', named.value)) === data;
  };
  const clusters = readOrUndefined(() => listMatching(`/etc/postgresql/${version}`, /^[^.]/)) ?? [];
  return clusters.map((cluster) => `${cluster}/postgresql.conf`).find((path) => exists(path) && namesData(path));
}

function findSource(origin: Origin): string | undefined {
  // An empty file stands for one outside the source's data directory.
  if (origin.isCopy) return (findEntry(locateMain(origin))?.size ?? 0) === 0 ? undefined : locateMain(origin);
  const named = findConfig(origin.data);
  return exists(named) && leadsToFile(named) ? named : findDebianConfig(origin);
}

/** `isInlined`: the lines become part of another file. */
type Visit = Readonly<{ path: string; depth: number; isInlined: boolean }>;

type Include = Readonly<{ line: string; name: string; value: string; target: string }>;

function isAvailable(configuration: Configuration, { value, target }: Include): boolean {
  return exists(target) && !(configuration.isCopy && (isAbsolute(value) || !isInside(configuration, target)));
}

function dropInclude(configuration: Configuration, { name, value, target }: Include): readonly string[] {
  const isOutside = configuration.isCopy && !isInside(configuration, target);
  if (name !== 'include_if_exists' || isOutside) configuration.lost.push(value);
  return [`# removed by cfha: ${name} ${value}`];
}

function loadInclude(configuration: Configuration, from: Visit, include: Include): readonly string[] {
  const { line, name, value, target } = include;
  const parts = name === 'include_dir' ? listMatching(target, /^[^.].*\.conf$/s) : [target];
  const isOutside = isAbsolute(value) || ![target, ...parts].every((path) => isInside(configuration, path));
  const isInlined = from.isInlined || isOutside || value === 'cfha.conf';
  const loadPart = (path: string) => load(configuration, { path, depth: from.depth + 1, isInlined });
  if (isInlined) return parts.flatMap((part) => [`# copied by cfha from ${part}`, ...loadPart(part)]);
  for (const part of parts) configuration.files.set(part, loadPart(part));
  return [line];
}

function follow(configuration: Configuration, from: Visit, include: Include): readonly string[] {
  if (include.line.includes('# added by pgsql RA')) return [];
  if (!configuration.isCopy && include.value === 'cfha.conf') return [include.line];
  return isAvailable(configuration, include)
    ? loadInclude(configuration, from, include)
    : dropInclude(configuration, include);
}

function load(configuration: Configuration, visit: Visit): readonly string[] {
  if (visit.depth > 10) throw new OperationalError(`${visit.path} is included more than 10 levels deep`);
  return readLines(visit.path).flatMap((line) => {
    const { name, value } = parseLine(line);
    if (['include', 'include_if_exists', 'include_dir'].includes(name))
      return follow(configuration, visit, { line, name, value, target: resolve(dirname(visit.path), value) });
    if (name !== '') configuration.effective.set(name, value);
    return [line];
  });
}

export function loadConfiguration(origin: Origin): Configuration {
  const [source, auto] = [findSource(origin), locateAuto(origin)];
  const configuration: Configuration = { ...origin, source, files: new Map(), effective: new Map(), lost: [] };
  const loadTop = (path: string, isInlined: boolean) => load(configuration, { path, depth: 0, isInlined });
  configuration.files.set(locateMain(origin), source === undefined ? [] : loadTop(source, !isInside(origin, source)));
  configuration.files.set(auto, exists(auto) ? loadTop(auto, false) : []);
  return configuration;
}
