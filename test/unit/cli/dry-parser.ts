// The real parser of cfha, in which no command runs.
import yargs from 'yargs';
import { parseCommandLine } from '../../../cli/command-line.ts';
import { UsageError } from '../../../cli/usage-error.ts';

/** `values`: what the handler of the command would get. */
type DryRun = Readonly<{ objections: readonly string[]; values: Readonly<Record<string, unknown>> | undefined }>;

/** Parses a command line, and continues after a missing argument. Throws if the parser crashes. */
export function parseWithoutHandlers(args: readonly string[]): DryRun {
  const objections: string[] = [];
  const parser = yargs()
    .locale('en')
    .version(false)
    .option('version', { type: 'boolean', skipValidation: true })
    .fail((message, error: Error | undefined) => {
      if (error?.name === 'YError' || message.startsWith('Unknown argument')) throw new UsageError(message);
      objections.push(message);
    });
  try {
    return { objections, values: parseCommandLine(parser, args).values };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { objections: [...objections, error.message], values: undefined };
  }
}
