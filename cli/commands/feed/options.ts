// Options that the `cfha feed` commands share.
import type { Argv } from 'yargs';

/** Adds the argument for the feed file and the option --json to a command. */
export function addFeedFileAndJsonOptions<T>(command: Argv<T>) {
  return command
    .positional('file', {
      type: 'string',
      default: '/etc/cfha/feed.yaml',
      describe: 'File that describes the feed: docs/feed.md',
    })
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON lines' });
}

/** Adds the argument for the feed file and the options --region and --json to a command. */
export function addFeedOptions<T>(command: Argv<T>) {
  return addFeedFileAndJsonOptions(command).option('region', {
    type: 'number',
    array: true,
    requiresArg: true,
    default: [],
    defaultDescription: 'all',
    describe: 'Number of the region; may be given more than once',
  });
}

export const yesOption = { type: 'boolean', default: false, describe: 'Do not ask for confirmation' } as const;

/** An option that takes region numbers. */
export const regionNumbersOption = {
  type: 'number',
  array: true,
  requiresArg: true,
  default: [] as number[],
  defaultDescription: 'none',
} as const;

/** Returns what is wrong with the value of --watch; undefined if the value is valid or the option is not given. */
export function findWatchIntervalProblem(watch: number | undefined): string | undefined {
  return watch === undefined || (watch >= 1 && watch <= 86_400)
    ? undefined
    : '--watch must be a number of seconds from 1 to 86400';
}
