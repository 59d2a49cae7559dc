// Options that the `cfha feed` commands share.
import { jsonLinesOption, changeOptions } from '../../options/shared.ts';

export const feedFilePositional = {
  type: 'string',
  default: '/etc/cfha/feed.yaml',
  describe: 'File that describes the feed: docs/sites/feed.md',
} as const;

/** An option that takes region numbers. */
export const regionNumbersOption = {
  type: 'number',
  array: true,
  requiresArg: true,
  default: [] as number[],
  defaultDescription: 'none',
} as const;

export const feedOptions = {
  json: jsonLinesOption,
  region: {
    ...regionNumbersOption,
    defaultDescription: 'all',
    describe: 'Number of the region; may be given more than once',
  },
} as const;

/** What the commands that change a feed declare, unless they differ. */
export const feedChange = {
  target: 'feed',
  effect: 'changes data',
  positionals: { file: feedFilePositional },
  options: { ...feedOptions, ...changeOptions },
  exitCodes: {
    0: 'done, or nothing to do',
    1: 'failed; run the same command again to continue',
    2: 'refused; nothing was changed',
    130: 'interrupted',
  },
} as const;

/** Returns what is wrong with the value of --watch; undefined if the value is valid or the option is not given. */
export function findWatchIntervalProblem(watch: number | undefined): string | undefined {
  return watch === undefined || (watch >= 1 && watch <= 86_400)
    ? undefined
    : '--watch must be a number of seconds from 1 to 86400';
}
