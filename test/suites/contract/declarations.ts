// The facts of the command line, from the declarations of the commands.
import type { CommandNode } from '../../../cli/command-tree.ts';
import { builtInOptions, isList, type Parameter } from '../../../cli/parameter.ts';
import { formatLimit } from './facts.ts';
import { loadConstant } from './modules.ts';

export const formatFlag = (name: string): string => (name.length === 1 ? `-${name}` : `--${name}`);

export async function listDeclaredFacts(tree: string): Promise<readonly string[]> {
  const { subcommands } = (await loadConstant(tree, ['cli/command-list.ts#program'])) as CommandNode;
  return prefix(['command cfha'], [...builtInOptions.flatMap(describeOption), ...subcommands.flatMap(describeCommand)]);
}

function prefix(subjects: readonly string[], facts: readonly string[]): readonly string[] {
  return subjects.flatMap((subject) => facts.map((fact) => `${subject} ${fact}`));
}

function describeCommand({
  word,
  aliases,
  positionals,
  options,
  exitCodes,
  subcommands,
}: CommandNode): readonly string[] {
  const isRequired = ({ demandOption }: Parameter): boolean => demandOption === true;
  const required = [
    ...positionals.filter(isRequired).map((_, index) => `$${index + 1}`),
    ...options.filter(isRequired).map(({ name }) => formatFlag(name)),
  ];
  const facts = [
    formatLimit('requires', required),
    ...positionals.flatMap(describePositional),
    ...options.flatMap(describeOption),
    ...prefix(['exits'], Object.keys(exitCodes)),
    ...subcommands.flatMap(describeCommand),
  ];
  return prefix([word, ...aliases], facts);
}

function describePositional(positional: Parameter, index: number): readonly string[] {
  return prefix([`$${index + 1}`], [...describeValue(positional), ...(isList(positional) ? ['repeats'] : [])]);
}

function describeOption(option: Parameter): readonly string[] {
  const flags = [option.name, option.alias ?? []].flat().map(formatFlag);
  return prefix(flags, [...describeValue(option), ...(isList(option) ? ['takes array'] : [])]);
}

function describeValue(parameter: Parameter): readonly string[] {
  const { type = 'string', string, choices = [] } = parameter;
  const value: unknown = parameter.default ?? false;
  return [
    `takes ${string === true ? 'string' : type}`,
    ...(value === false ? [] : [`default ${JSON.stringify(value)}`]),
    ...prefix(['choice'], choices.map(String)),
  ];
}
