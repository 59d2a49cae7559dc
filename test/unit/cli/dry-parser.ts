// The real parser of cfha, in which no command runs.
import yargs, { type Argv } from 'yargs';
import { getDeclarations, type Declarations } from '../../../cli/arguments.ts';
import { declareCommandLine } from '../../../cli/command-line.ts';
import type { CommandContext } from '../../../cli/context.ts';
import { UsageError } from '../../../cli/usage-error.ts';

type DryRun = {
  readonly objections: string[];
  /** Each command that was declared on the way, such as `unlock <node>`. Hidden commands are included. */
  readonly commands: string[];
  /** What the handler of the command would get. */
  values?: Readonly<Record<string, unknown>>;
  declarations?: Declarations;
};

class HandlerReached extends Error {}

/** Parses a command line, and continues after a missing argument. Throws if the parser crashes. */
export function parseWithoutHandlers(args: readonly string[]): Readonly<DryRun> {
  const run: DryRun = { objections: [], commands: [] };
  const parser = yargs().locale('en').exitProcess(false).version('1');
  const declare = parser.command.bind(parser);
  parser.command = ((words: string | string[], summary: string, build: () => Argv) => {
    const usages = [words].flat();
    run.commands.push(usages[0] ?? '');
    // Declaring all commands takes longer than the parsing. Without any command, yargs would accept an unknown one.
    const isCalled = usages.some((usage) => ['$0', ...args].includes(usage.split(' ')[0] ?? ''));
    if (!isCalled && run.commands.length > 1) return parser;
    return declare(words, summary, build, (values) => {
      run.values = values;
      run.declarations = getDeclarations(parser);
      // After a handler, yargs formats the help text, which takes longer than all the parsing.
      throw new HandlerReached();
    });
  }) as never;
  try {
    void declareCommandLine(parser, args, {} as CommandContext)
      .fail((message, error: Error | undefined) => {
        if (error?.name === 'YError' || message.startsWith('Unknown argument')) throw new UsageError(message);
        run.objections.push(message);
      })
      .parse(args, {}, () => undefined);
  } catch (error) {
    if (error instanceof UsageError) run.objections.push(error.message);
    else if (!(error instanceof HandlerReached)) throw error;
  }
  return run;
}
