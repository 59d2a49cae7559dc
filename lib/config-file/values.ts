// Defines the types of values in configuration files: the region file, and global.yaml for a pair of sites. The error
// messages, the JSON Schema and docs/reference/region-file.md are generated from these declarations.
import * as z from 'zod';
import { findPathFault, findServerPathFault, findSlashFault } from './path-rules.ts';
import { findClosestWord } from '../host/did-you-mean.ts';

/** The description of a key: its meaning (`is`), its permitted values (`must`), and its default (`without`). */
export type KeyDescription = Readonly<{
  is?: string;
  must?: string;
  without?: string;
  /** Whether a unit or a settings file of cfha's services has the value. An inner key inherits this. */
  isOfService?: boolean;
}>;

export const keyDescriptions = z.registry<KeyDescription>();

/** What the YAML reader must know about a type before the validation. */
type ReadingRule = Readonly<{
  maxEntries?: number;
  /** Whether a scalar is meant as the number or boolean that YAML sees in it, and not as the typed text. */
  isNumberOrBoolean?: (key: string, typed: string) => boolean;
}>;

export const readingRules = z.registry<ReadingRule>();

/**
 * Returns the Zod type of a key, with the key's description. `is`: the key's meaning. `without`: what applies if the
 * key is missing.
 */
export function key<T extends z.ZodType>(type: T, is: string, without = 'required'): T {
  // Several keys may share one Zod type but need different descriptions, so the description is added to a copy of the
  // type.
  const copy = type.clone();
  keyDescriptions.add(copy, { ...keyDescriptions.get(type), is, without });
  return copy;
}

/** Marks a key whose value goes into one of cfha's services. An upgrade of cfha writes those from the file too. */
export function forService<T extends z.ZodType>(declared: T, isOfService = true): T {
  keyDescriptions.add(declared, { ...keyDescriptions.get(declared), isOfService });
  return declared;
}

export function registerExpectedValue<T extends z.ZodType>(type: T, must: string): T {
  keyDescriptions.add(type, { must });
  return type;
}

/**
 * Returns the Zod type of a text that must match `pattern`. `must` describes the permitted values. The JSON Schema
 * includes the pattern.
 */
export function text(must: string, pattern: RegExp) {
  return registerExpectedValue(z.string({ error: must }).regex(pattern, { error: must }), must);
}

/**
 * Returns the Zod type of a text whose error message depends on what is wrong with the value. `findFault` returns the
 * expected form for an invalid text, and undefined for a valid text. `print` normalises a valid text for the rest of
 * the program.
 */
export function checkedText(
  must: string,
  pattern: RegExp,
  {
    findFault,
    print = (value) => value,
  }: { findFault: (value: string) => string | undefined; print?: (value: string) => string },
) {
  const error = ({ input }: { input?: unknown }) => (typeof input === 'string' ? findFault(input) : undefined) ?? must;
  const checked = z
    .string({ error: must })
    .regex(pattern, { error })
    .refine((value) => !pattern.test(value) || findFault(value) === undefined, { error });
  return registerExpectedValue(checked.overwrite(print), must);
}

/** Returns the Zod type of a whole number from `min` to `max`, both included. */
export function integer(min: number, max: number) {
  const must = `a whole number from ${String(min)} to ${String(max)}`;
  return registerExpectedValue(z.int({ error: must }).min(min, { error: must }).max(max, { error: must }), must);
}

/** The Zod type of a key that is either `true` or left out. */
export const flag = registerExpectedValue(z.literal(true, { error: 'true' }), 'true');

export const trueOrFalse = registerExpectedValue(z.boolean({ error: 'true or false' }), 'true or false');

/** Returns the Zod type of a YAML mapping that permits only the keys of `shape`. */
export function mapping<S extends z.ZodRawShape>(shape: S) {
  const keys = Object.keys(shape);
  const must = `a mapping with the keys ${keys.join(', ')}`;
  const error = (issue: { code?: string | undefined; keys?: unknown }) =>
    issue.code === 'unrecognized_keys' ? describeUnknownKey(issue.keys, keys) : must;
  return registerExpectedValue(z.strictObject(shape, { error }), 'a mapping');
}

/** Returns the Zod type of a mapping that also has short forms, each of which is transformed into such a mapping. */
export function mappingOrShortForm<T>(keys: z.ZodType<T>, shortForms: readonly z.ZodType<T>[], must: string) {
  return registerExpectedValue(z.union([keys, ...shortForms], { error: must }), must);
}

/** Returns the Zod type of a mapping that the word `none` turns off. `none` is parsed as a missing key. */
export function mappingOrNone<T>(keys: z.ZodType<T>) {
  const none = z.literal('none').transform(() => undefined);
  return mappingOrShortForm<T | undefined>(keys, [none], 'a mapping, or none').optional();
}

function describeUnknownKey(given: unknown, known: readonly string[]): string {
  const meant = (Array.isArray(given) ? given : [])
    .slice(0, known.length)
    .map(String)
    .flatMap((one) => findClosestWord(one, known) ?? []);
  return `no such key${formatSuggestion(meant.length === 0 ? undefined : meant.join(', '))}; the keys here are ${known.join(', ')}`;
}

/** Returns a question that suggests the intended word; empty if `meant` is undefined. */
export function formatSuggestion(meant: string | undefined): string {
  return meant === undefined ? '' : ` (did you mean ${meant}?)`;
}

/** Returns the Zod type of a value that must be one of `words`. The error message suggests the closest word. */
export function oneOf<const W extends readonly [string, ...string[]]>(words: W) {
  const must = words.length > 4 ? `one of ${words.join(', ')}` : words.join(' or ');
  const error = ({ input }: { input?: unknown }) => `${must}${formatSuggestion(findClosestWord(String(input), words))}`;
  return registerExpectedValue(z.enum(words, { error }), must);
}

export function valueList<T extends z.ZodType>(type: T, must: string, [min, max]: readonly [number, number]) {
  const list = z
    .array(type, { error: must })
    .min(min, { error: must })
    .max(max, { error: `at most ${max} entries` });
  readingRules.add(list, { maxEntries: max });
  return registerExpectedValue(list, must);
}

/** Returns the Zod type of a value that is one text or a list of texts. The parsed value is always a list. */
export function textOrList(must: string, pattern: RegExp) {
  const one = text(must, pattern);
  return registerExpectedValue(
    z.union([one.transform((value) => [value]), valueList(one, must, [1, 100])], { error: must }),
    must,
  );
}

/** Returns the Zod type of a YAML mapping whose keys the administrator chooses, such as node names. */
export function valueMap<K extends z.core.$ZodRecordKey, V extends z.ZodType>(keys: K, values: V, must: string) {
  return registerExpectedValue(z.record(keys, values, { error: must }), must);
}

const absolutePathText = 'an absolute path of at most 80 characters, in which no component is "." or ".."';
const absolutePathPattern = /^(?=.{1,80}$)(\/(?!\.{1,2}(\/|$))[\w .+@,'"()%\u00a1-\uffff-]+)+$/;

/** The Zod type of a path on a node. */
export const absolutePath = checkedText(absolutePathText, absolutePathPattern, {
  findFault: (path) => findPathFault(path) ?? findSlashFault(path),
});
/** The Zod type of a directory of PostgreSQL's data, programs or backups. */
export const serverPath = checkedText(absolutePathText, absolutePathPattern, {
  findFault: (path) => findServerPathFault(path) ?? findSlashFault(path),
});
export const filePath = text('the path of a file', /^[^\0]+$/);
/**
 * The Zod type of a key that names the source of a password: a file, an environment variable, a command or a prompt.
 */
export const passwordSourceSchema = mapping({
  file: key(
    filePath.optional(),
    'file that holds the password alone on one line; only its owner may read it',
    'exactly one of `file`, `env`, `command` and `prompt` is required',
  ),
  env: key(
    text('the name of an environment variable', /^[A-Za-z_][A-Za-z0-9_]*$/).optional(),
    'environment variable from which cfha reads the password',
    'exactly one of `file`, `env`, `command` and `prompt` is required',
  ),
  command: key(
    text('a shell command on one line', /^[^\n\r\0]+$/).optional(),
    'shell command that prints the password, such as the client of a vault; it runs in the folder of this file',
    'exactly one of `file`, `env`, `command` and `prompt` is required',
  ),
  prompt: key(
    flag.optional(),
    'cfha asks for the password at the terminal',
    'exactly one of `file`, `env`, `command` and `prompt` is required',
  ),
});

/** Returns the Zod type of a one-line text, a number or a boolean. The parsed value is always a text. */
export function scalarWith(rule: ReadingRule) {
  const error = 'a text of one line, or a number';
  const line = z.string().regex(/^[^\n\r\0]*$/, { error });
  readingRules.add(line, rule);
  return z.union([line, z.number(), z.boolean()], { error }).transform(String);
}
