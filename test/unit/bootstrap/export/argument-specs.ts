// Compares variables with the argument specification of an Ansible role.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

type Options = Readonly<Record<string, Argument | undefined>>;
type Argument = Readonly<{
  type: string;
  elements?: string;
  required?: true;
  choices?: readonly unknown[];
  options?: Options;
}>;

const file = join(import.meta.dirname, '../../../recordings/ha_cluster/argument-specs.yml');
const { options: recorded } = parse(readFileSync(file, 'utf8'), { maxAliasCount: -1 }) as { options: Options };

/** Returns one line for each value that the role ha_cluster would refuse. */
export function findRefusedVariables(variables: object): string[] {
  return inMapping(variables, recorded, '');
}

function inMapping(value: object, options: Options, path: string): string[] {
  const given = Object.entries(value).flatMap(([name, inner]) => {
    const argument = options[name];
    return argument === undefined ? [`${path}${name} is unknown`] : inArgument(inner, argument, `${path}${name}`);
  });
  const missing = Object.entries(options).filter(([name, one]) => one?.required === true && !(name in value));
  return [...given, ...missing.map(([name]) => `${path}${name} is missing`)];
}

const typeNames: Readonly<Record<string, string>> = { string: 'str', number: 'int', boolean: 'bool' };
const findType = (value: unknown): string => (Array.isArray(value) ? 'list' : (typeNames[typeof value] ?? 'dict'));

function inArgument(value: unknown, argument: Argument, path: string): string[] {
  const { type, choices, options } = argument;
  if (findType(value) !== type) return [`${path} is ${findType(value)}, not ${type}`];
  if (choices?.includes(value) === false) return [`${path} is ${String(value)}`];
  if (Array.isArray(value))
    return value.flatMap((one, i) => inArgument(one, describeItem(argument), `${path}[${String(i)}]`));
  return options === undefined ? [] : inMapping(value as object, options, `${path}.`);
}

// The specification cannot describe the items of a list in a list. The role's only such lists hold options, each with a
// name and a value.
const describeItem = ({ elements = '', options }: Argument): Argument => {
  if (elements === 'list')
    return { type: 'list', elements: 'dict', options: { name: { type: 'str' }, value: { type: 'str' } } };
  return { type: elements, ...(options === undefined ? {} : { options }) };
};
