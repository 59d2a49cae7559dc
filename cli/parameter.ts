// An option or a positional argument, and the words in which the help and the pages describe it.
import { regionVariable } from '../lib/region-variable.ts';
import type { ParametersByName } from './declaration.ts';

export type Parameter = Readonly<ParametersByName[string] & { name: string }>;

/** yargs adds these to every command. */
export const builtInOptions: readonly Parameter[] = [
  { name: 'help', type: 'boolean', describe: 'Show the help' },
  { name: 'version', type: 'boolean', describe: 'Show the version' },
];

export function listParameters(declared: ParametersByName = {}): readonly Parameter[] {
  return Object.entries(declared).map(([name, parameter]) => ({ ...parameter, name }));
}

export const takesValue = ({ type }: Parameter): boolean => type !== 'boolean';
export const isList = ({ type, array }: Parameter): boolean => type === 'array' || array === true;

/**
 * Returns the spellings of an option, such as `-w` and `--watch`. A switch that is on by default is spelled
 * `--no-NAME`.
 */
export function listFlags({ name, alias = [], default: value }: Parameter): readonly string[] {
  if (value === true) return [`--no-${name}`];
  return [alias, name].flat().map((word) => (word.length === 1 ? `-${word}` : `--${word}`));
}

/** Returns `-o, --output VALUE`, for example. */
export function formatOption(option: Parameter): string {
  const flags = listFlags(option).join(', ');
  if (!takesValue(option)) return flags;
  return `${flags} ${option.type === 'number' ? 'NUMBER' : 'VALUE'}${isList(option) && option.nargs !== 1 ? '...' : ''}`;
}

/** Returns `FILE` or `[NAME...]`, for example. */
export function formatPositional(positional: Parameter): string {
  const text = positional.name.toUpperCase() + (isList(positional) ? '...' : '');
  return positional.demandOption === true ? text : `[${text}]`;
}

/** Returns the meaning of a parameter, with its choices and its default. */
export function describeParameter(parameter: Parameter): string {
  const { describe = '', choices, demandOption, isRegionFile } = parameter;
  if (isRegionFile === true) return `${describe} (default: the file in ${regionVariable})`;
  const values = choices === undefined ? '' : ` (one of: ${choices.join(', ')})`;
  return describe + values + (demandOption === true ? ' (required)' : describeDefault(parameter));
}

function describeDefault(parameter: Parameter): string {
  const declared = parameter.default as string | number | boolean | string[] | undefined;
  const value = parameter.defaultDescription ?? [declared ?? []].flat().join(' ');
  return takesValue(parameter) && value !== '' ? ` (default: ${value})` : '';
}
