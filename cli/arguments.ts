// Settles the arguments of every command before yargs validates them. By itself, yargs makes a list of a repeated
// option, and false of `--dry-run=yes` or `--no-why`. yargs reads `--port ""` as 0 and `--port 5 --port 1` as 6, and
// ignores all words after `--`.
import { Parser } from 'yargs/helpers';
import { getOwn } from '../lib/own-property.ts';
import { parseBoolean } from '../lib/pacemaker/cib/values.ts';
import { isList, takesValue, type Parameter } from './parameter.ts';
import { UsageError, findPastingProblem } from './usage-error.ts';

type Option = Readonly<{
  name: string;
  /** The name, its aliases, and its form in camel case. yargs accepts and sets each. */
  keys: readonly string[];
  isSwitch: boolean;
  isNumber: boolean;
  isList: boolean;
  /** If a text option describes its default, its command decides what an empty value means. */
  mayBeEmpty: boolean;
}>;

/** One appearance of an option. `text`: its value, or the first of a list; undefined for a bare switch. */
type Use = Readonly<{ option: Option; text: string | undefined }>;
type Values = Record<string, unknown>;

/**
 * Gives each option in `values` one value of its declared type, or throws `UsageError`. `args`: the words that yargs
 * has parsed.
 */
export function settleArguments(values: Values, args: readonly string[], parameters: readonly Parameter[]): void {
  const uses = listUses(args, parameters.map(toOption));
  for (const [option, own] of Map.groupBy(uses, (use) => use.option)) {
    const texts = own.map(({ text }) => text);
    const value = settleValue(option, texts, getOwn(values, option.name));
    Object.assign(values, Object.fromEntries(option.keys.map((key) => [key, value])));
  }
}

/** An option with its value, or another word alone. */
type WordGroup = Readonly<{ option: string | undefined; words: readonly string[] }>;

/**
 * Groups the words of a command line, which may still be invalid. Of a list, only the first value stays with its
 * option.
 */
export function groupWords(args: readonly string[], parameters: readonly Parameter[]): readonly WordGroup[] {
  const [word] = args;
  if (word === undefined) return [];
  const use = parseUse(word, parameters.map(toOption));
  const count = use === undefined || use.option.isSwitch || use.text !== undefined ? 1 : 2;
  return [{ option: use?.option.name, words: args.slice(0, count) }, ...groupWords(args.slice(count), parameters)];
}

function toOption(parameter: Parameter): Option {
  const { name, alias = [], type, defaultDescription } = parameter;
  return {
    name,
    keys: [name, alias].flat().flatMap((key) => [key, Parser.camelCase(key)]),
    isSwitch: !takesValue(parameter),
    isNumber: type === 'number',
    isList: isList(parameter),
    mayBeEmpty: defaultDescription !== undefined && type !== 'number',
  };
}

/**
 * Returns the appearances of the declared options, and checks the other words. yargs itself refuses an unknown option.
 */
function listUses(args: readonly string[], options: readonly Option[]): readonly Use[] {
  const uses: Use[] = [];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const use = parseUse(word, options);
    if (use === undefined) checkOtherWord(word, rest);
    else if (use.option.isSwitch || use.text !== undefined) uses.push(use);
    else uses.push({ ...use, text: requireValue(use.option, rest.shift()) });
  }
  return uses;
}

function parseUse(word: string, options: readonly Option[]): Use | undefined {
  const [, negation, key = '', text] =
    /^--(no-)?([^=]+)(?:=(.*))?$/s.exec(word) ?? /^-()(\w)(?:=?([^a-z].*))?$/is.exec(word) ?? [];
  const option = options.find(({ keys }) => keys.includes(key));
  if (option === undefined) return undefined;
  if (negation === 'no-' && !option.isSwitch)
    throw new UsageError(`there is no option --no-${key}: --${key} takes a value`);
  return { option, text };
}

function requireValue({ name }: Option, word: string | undefined): string {
  if (word === undefined) throw new UsageError(`--${name} needs a value`);
  if (/^-[^\d.]/.test(word))
    throw new UsageError(`--${name} needs a value. If that starts with a dash, write --${name}=VALUE`);
  return word;
}

function checkOtherWord(word: string, following: readonly string[]): void {
  if (word.trim() === '') throw new UsageError('an argument is empty');
  if (word === '-') throw new UsageError('"-" is no argument: write the name of a file or an option');
  if (word === '--' && following.length > 0)
    throw new UsageError('"--" is not supported: write the arguments without it');
  const problem = findPastingProblem(word);
  if (problem !== undefined) throw new UsageError(problem);
}

/** `texts`: the values as they were typed. `parsed`: what yargs has made of them. */
function settleValue(option: Option, texts: readonly (string | undefined)[], parsed: unknown): unknown {
  if (option.isSwitch) return texts.map((text) => parseSwitch(option, text)).at(-1) ?? parsed;
  const typed = texts.map((text = '') => parseValue(option, text));
  if (option.isList) return settleList(option, [parsed].flat());
  // `parsed` differs from the typed texts if a positional argument is also given as an option.
  const [value, other] = new Set<unknown>(option.isNumber ? typed : [...typed, parsed].flat());
  if (other === undefined) return value;
  throw new UsageError(
    `--${option.name} is given more than once, as ${JSON.stringify(value)} and as ${JSON.stringify(other)}: it takes one value`,
  );
}

function parseSwitch({ name }: Option, text: string | undefined): boolean | undefined {
  const isOn = parseBoolean(text);
  if (text !== undefined && isOn === undefined)
    throw new UsageError(`--${name}: given "${text}"; expected no value, true or false`);
  return isOn;
}

function parseValue({ name, isNumber, mayBeEmpty }: Option, text: string): string | number {
  if (text.trim() === '' && !mayBeEmpty) throw new UsageError(`the value of --${name} is empty`);
  if (isNumber && Number.isNaN(Number(text))) throw new UsageError(`--${name}: given "${text}"; expected a number`);
  return isNumber ? Number(text) : text;
}

/** Of equal values the last one stays, because a later `--set` replaces an earlier one. */
function settleList({ name, isNumber }: Option, values: readonly unknown[]): readonly unknown[] {
  if (isNumber && values.some(Number.isNaN))
    throw new UsageError(`--${name} takes all words up to the next option, and one of them is not a number`);
  return [...new Set(values.toReversed())].toReversed();
}
