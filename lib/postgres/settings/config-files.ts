// Reads the settings of a PostgreSQL server from its files, in the server's order: the configuration file with its
// includes, then postgresql.auto.conf. If a setting occurs several times, the last value applies, and the command line
// overrides all files.
// https://www.postgresql.org/docs/current/config-setting.html; src/backend/utils/misc/guc-file.l
import { dirname, isAbsolute, join } from 'node:path';
import type { BoundedText } from '../../host/files/bounded-read.ts';
import { splitCommandLine } from '../../host/processes/shell.ts';
import { limits } from '../../limits.ts';
import { getOwn } from '../../own-property.ts';
import { parseConfigText, type ConfigLine } from './config-text.ts';

export type SettingSource = {
  readonly value: string;
  /** The path of the file, or a description of the command line. */
  readonly file: string;
  /** The line in the file; undefined for a command line. */
  readonly line: number | undefined;
};

export type Settings = Readonly<Record<string, SettingSource>>;

/**
 * The functions that read files and directories. A caller can pass its own functions, to check configuration files that
 * are not written yet.
 */
export type ConfigReader = {
  readonly read: (file: string) => BoundedText;
  /** Returns the names in a directory; undefined if it cannot be read. */
  readonly list: (directory: string) => readonly string[] | undefined;
};

/** The error if the configuration files cannot be read completely. */
export class UnreadableSettings extends Error {
  override readonly name = 'UnreadableSettings';
}

type ConfigReadState = { readonly disk: ConfigReader; readonly found: Map<string, SettingSource>; files: number };

/**
 * Returns the settings in a server's configuration files. Throws `UnreadableSettings`. Skips invalid lines and missing
 * files, although the server would not start with them.
 */
export function readConfigFiles(config: string, data: string, disk: ConfigReader): Settings {
  const reading: ConfigReadState = { disk, found: new Map(), files: 0 };
  readConfigFile(config, 0, reading);
  readConfigFile(join(data, 'postgresql.auto.conf'), 0, reading);
  return Object.fromEntries(reading.found);
}

/** Returns the paths of the files that the server would try to read. Throws `UnreadableSettings`. */
export function listConfigFiles(config: string, data: string, disk: ConfigReader): readonly string[] {
  const files: string[] = [];
  const read: ConfigReader['read'] = (file) => {
    files.push(file);
    return disk.read(file);
  };
  readConfigFiles(config, data, { ...disk, read });
  return files;
}

function readConfigFile(file: string, depth: number, reading: ConfigReadState): void {
  if (depth > limits.includeDepth.max)
    throw new UnreadableSettings(`${file} is included more than ${limits.includeDepth.max} levels deep`);
  if (++reading.files > limits.includedFiles.max)
    throw new UnreadableSettings(`more than ${limits.includedFiles.max} files are included`);
  for (const one of parseConfigText(readFileText(file, reading.disk))) {
    if (includeDirectives.includes(one.name))
      listIncludedFiles(one, file, reading.disk).forEach((next) => readConfigFile(next, depth + 1, reading));
    else reading.found.set(one.name, { value: one.value, file, line: one.line });
  }
}

const includeDirectives: readonly string[] = ['include', 'include_if_exists', 'include_dir'];

function readFileText(file: string, { read }: ConfigReader): string {
  const content = read(file);
  if ('problem' in content) throw new UnreadableSettings(`${file} ${content.problem}`);
  return 'text' in content ? content.text : '';
}

function listIncludedFiles({ name, value }: ConfigLine, by: string, disk: ConfigReader): readonly string[] {
  const path = isAbsolute(value) ? value : join(dirname(by), value);
  if (name !== 'include_dir') return [path];
  return (disk.list(path) ?? [])
    .filter((one) => /^[^.].*\.conf$/s.test(one))
    .toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .map((one) => join(path, one));
}

const shortOptions: Readonly<Record<string, string>> = {
  N: 'max_connections',
  p: 'port',
  k: 'unix_socket_directories',
};

/**
 * Returns the settings in a server's command-line options. `options` is one text with shell quoting. `file`: describes
 * where the options come from.
 */
export function parseServerOptions(options: string, file: string): Settings {
  return Object.fromEntries(
    listAssignments(splitCommandLine(options)).map((text) => {
      const [, name = '', value = ''] = /^([^=]+)=?(.*)$/s.exec(text) ?? [];
      return [name.replaceAll('-', '_').toLowerCase(), { value, file, line: undefined }];
    }),
  );
}

/** Returns `name=value` for each option that changes a setting, in order. */
function listAssignments(args: readonly string[]): readonly string[] {
  return args.flatMap((arg, n) => {
    if (arg.startsWith('--')) return [arg.slice(2)];
    // The value is in the same argument, or in the next one.
    const [, letter = '', rest] = /^-([cNpk])(.*)$/s.exec(arg) ?? [];
    const value = rest === '' ? args[n + 1] : rest;
    if (value === undefined) return [];
    return [letter === 'c' ? value : `${getOwn(shortOptions, letter) ?? ''}=${value}`];
  });
}
