// The commands of cfha as data. yargs has no API that lists its declarations, so this file runs the functions of cli/commands/ and records
// their calls to yargs.
import type { Argv, Options } from 'yargs';
import { commands } from '../../cli/command-list.ts';
import type { CommandContext } from '../../cli/context.ts';
import { programSummary } from '../../cli/help.ts';

/** An option, or a positional argument. */
export type Parameter = Readonly<Options & { name: string }>;

export type Command = Readonly<{
  /** The full name of the command, such as `cfha wal archive`. */
  name: string;
  /** The positional arguments in the notation of yargs: `<required>` or `[optional]`. */
  usage: readonly string[];
  summary: string;
  positionals: readonly Parameter[];
  /** The options that the help shows, including those of the parent command. */
  options: readonly Parameter[];
  examples: readonly Readonly<{ line: string; comment: string }>[];
  /** The text at the end of the help. */
  epilogue: string;
  subcommands: readonly Command[];
}>;

type Builder = (program: Argv) => unknown;
type Declaration = Readonly<{ words: string; summary: string; build: Builder }>;

/** Returns the tree of all commands, with `cfha` as its root. Hidden commands and options are left out. */
export function recordCommandTree(): Command {
  // An empty context is enough: only command handlers use it, and no handler runs here.
  const build: Builder = (program) => commands.forEach((add) => add(program, {} as CommandContext));
  return recordCommand({ words: 'cfha', summary: programSummary, build });
}

/** Returns a command, followed by all its subcommands, recursively. */
export function listCommands(command: Command): readonly Command[] {
  return [command, ...command.subcommands.flatMap(listCommands)];
}

/** Returns the last word of a command's name. */
export const getLastCommandWord = ({ name }: Command): string => name.slice(name.lastIndexOf(' ') + 1);

export const takesValue = ({ type }: Parameter): boolean => type !== 'boolean';

/** Returns the spellings of an option, such as `-w` and `--watch`. A switch that is on by default is spelled `--no-NAME`. */
export function listFlags({ name, alias = [], default: value }: Parameter): readonly string[] {
  if (value === true) return [`--no-${name}`];
  return [...[alias].flat(), name].map((word) => (word.length === 1 ? `-${word}` : `--${word}`));
}

function recordCommand({ words, summary, build }: Declaration, parent?: Pick<Command, 'name' | 'options'>): Command {
  const [verb = '', ...usage] = words.split(' ');
  const { inner, options, ...declared } = recordCalls(build);
  const own = {
    name: parent === undefined ? verb : `${parent.name} ${verb}`,
    options: [...options.filter(({ hidden }) => hidden !== true), ...(parent?.options ?? [])],
  };
  return { ...declared, ...own, usage, summary, subcommands: inner.map((one) => recordCommand(one, own)) };
}

/** Runs a yargs builder against a recording proxy. Returns the arguments, options, examples and subcommands that the builder declares. */
function recordCalls(build: Builder) {
  const declared = {
    positionals: [] as Parameter[],
    options: [] as Parameter[],
    examples: [] as Command['examples'][number][],
    epilogue: '',
    inner: [] as Declaration[],
  };
  const methods: Readonly<Record<string | symbol, (...args: never[]) => unknown>> = {
    positional: (name: string, given: Options) => declared.positionals.push({ ...given, name }),
    option: (name: string, given: Options) => declared.options.push({ ...given, name }),
    options: (all: Record<string, Options>) =>
      declared.options.push(...Object.entries(all).map(([name, given]) => ({ ...given, name }))),
    example: (line: string, comment: string) =>
      declared.examples.push({ line: line.replaceAll('$0', 'cfha'), comment }),
    epilogue: (text: string) => (declared.epilogue = [declared.epilogue, text].join('\n\n').trim()),
    command: (names: string | string[], summary: string | false, builder: Builder) => {
      if (summary !== false) declared.inner.push({ words: [names].flat()[0] ?? '', summary, build: builder });
    },
  };
  const recorder: Argv = new Proxy({} as Argv, {
    get:
      (_target, method) =>
      (...args: never[]) => {
        methods[method]?.(...args);
        return recorder;
      },
  });
  build(recorder);
  return declared;
}
