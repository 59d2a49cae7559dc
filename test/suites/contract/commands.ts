// The facts of the command line. Hidden commands count too, because another version of cfha calls them.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import yargs, { type Argv, type Options } from 'yargs';
import { getOwn } from '../../../lib/own-property.ts';
import { formatFlag, listDeclaredFacts } from './declarations.ts';
import { formatLimit } from './facts.ts';
import { importEdited } from './modules.ts';

const valueTypes = ['array', 'boolean', 'count', 'number', 'string'] as const;

type ByName<Value> = Readonly<Record<string, Value>>;
type Positional = Readonly<{ cmd: readonly [string]; variadic: boolean }>;
type Handler = Readonly<{
  builder: ((parser: Argv) => unknown) | ByName<Options>;
  demanded: readonly Positional[];
  optional: readonly Positional[];
}>;
type Declared = Readonly<Record<(typeof valueTypes)[number], readonly string[]>> &
  Readonly<Record<'key' | 'default' | 'demandedOptions', ByName<unknown>>> &
  Readonly<Record<'alias' | 'choices', ByName<readonly string[]>>>;

/** The types of yargs lack these methods. */
type Parser = Argv & {
  getOptions: () => Declared;
  getInternalMethods: () => { getCommandInstance: () => { handlers: ByName<Handler>; aliasMap: ByName<string> } };
};

export function listCommandFacts(tree: string): Promise<readonly string[]> {
  return existsSync(join(tree, 'cli/declaration.ts')) ? listDeclaredFacts(tree) : listParserFacts(tree);
}

/** In the releases without declarations, only yargs knows the commands. */
async function listParserFacts(tree: string): Promise<readonly string[]> {
  const parser = yargs([]) as Parser;
  Object.assign(parser, { parseAsync: () => Promise.resolve() });
  const program = (await importEdited(join(tree, 'cli/main.ts'), 'parser', (text) =>
    text.replace(/^import yargs\b.*$/m, 'let yargs; export const useParser = (parser) => { yargs = () => parser; };'),
  )) as { useParser: (parser: Argv) => void; main: () => Promise<number> };
  program.useParser(parser);
  await program.main();
  const declared = parser.getOptions();
  const common = Object.keys(declared.key).flatMap((name) => describeOption('command cfha', name, declared));
  return [...common, ...describeSubcommands('command cfha', parser, [])];
}

function describeSubcommands(parent: string, parser: Parser, parents: readonly Handler[]): readonly string[] {
  const { handlers, aliasMap } = parser.getInternalMethods().getCommandInstance();
  return Object.entries(handlers).flatMap(([name, handler]) => {
    const aliases = Object.keys(aliasMap).filter((alias) => getOwn(aliasMap, alias) === name);
    return [name, ...aliases].flatMap((word) => describeCommand(`${parent} ${word}`, handler, parents));
  });
}

/** Runs the builders on a new parser. Returns it, and the text at the end of its help. */
function declare(handlers: readonly Handler[]): Readonly<{ parser: Parser; epilogue: string }> {
  const parser = yargs([]).help(false).version(false) as Parser;
  const texts: string[] = [];
  const epilogue = (text: string): Argv => {
    texts.push(text);
    return parser;
  };
  Object.assign(parser, { epilogue });
  for (const { builder } of handlers) {
    if (typeof builder === 'function') builder(parser);
    else parser.options(builder);
  }
  return { parser, epilogue: texts.join('\n') };
}

function describeCommand(command: string, handler: Handler, parents: readonly Handler[]): readonly string[] {
  const { parser, epilogue } = declare([handler]);
  const declared = declare([...parents, handler]).parser.getOptions();
  const positionals = [...handler.demanded, ...handler.optional];
  const options = Object.keys(declared.key).filter((name) => !positionals.some(({ cmd }) => cmd.includes(name)));
  const required = [
    ...handler.demanded.map((_, index) => `$${index + 1}`),
    ...options.filter((name) => Object.hasOwn(declared.demandedOptions, name)).map(formatFlag),
  ];
  return [
    formatLimit(`${command} requires`, required),
    ...positionals.flatMap(({ cmd: [name], variadic }, index) =>
      [...describeValue(name, declared), ...(variadic ? ['repeats'] : [])].map(
        (fact) => `${command} $${index + 1} ${fact}`,
      ),
    ),
    ...options.flatMap((name) => describeOption(command, name, declared)),
    ...listExitCodes(epilogue).map((code) => `${command} exits ${code}`),
    ...describeSubcommands(command, parser, [...parents, handler]),
  ];
}

function describeOption(command: string, name: string, declared: Declared): readonly string[] {
  const flags = [name, ...(getOwn(declared.alias, name) ?? [])].map(formatFlag);
  return flags.flatMap((flag) => describeValue(name, declared).map((fact) => `${command} ${flag} ${fact}`));
}

/** A switch that is off has no default worth a line. */
function describeValue(name: string, declared: Declared): readonly string[] {
  const types = valueTypes.filter((type) => declared[type].includes(name));
  const value = getOwn(declared.default, name) ?? false;
  return [
    ...(types.length === 0 ? ['string'] : types).map((type) => `takes ${type}`),
    ...(value === false ? [] : [`default ${JSON.stringify(value)}`]),
    ...(getOwn(declared.choices, name) ?? []).map((choice) => `choice ${choice}`),
  ];
}

/** Reads the table of exit codes, or the sentence that the first release had in its place. */
function listExitCodes(epilogue: string): readonly string[] {
  return epilogue.match(/(?<=^ {2})\d+(?=\t)|(?<=Exit code(?::|:.*(?:[,;]| or)) )\d+(?= )/gm) ?? [];
}
