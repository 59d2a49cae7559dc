// Declares each limit of the size, count, nesting or rate of an input. docs/limits.md is generated from this list, in its order.
import { formatSize, megabyte } from './units/size.ts';

export type Limit = Readonly<{
  /** The input, as docs/limits.md names it. */
  of: string;
  max: number;
  /** What `max` counts, in the plural. */
  unit: string;
  /** What happens to input beyond the limit, unless it is refused with a message that names the limit. */
  beyond?: string;
}>;

export const limits = {
  // Files that an administrator writes
  configFile: { of: 'a configuration, password or certificate file of cfha', max: megabyte, unit: 'bytes' },
  yamlLines: { of: 'a YAML file', max: 50_000, unit: 'lines' },
  yamlTokens: { of: 'a YAML file, also with its aliases written out', max: 50_000, unit: 'keys, values and signs' },
  yamlDepth: { of: 'the nesting of a YAML file', max: 32, unit: 'levels' },
  yamlKey: { of: 'a key in a YAML file', max: 255, unit: 'characters' },
  yamlMapping: { of: 'a mapping in a YAML file', max: 5000, unit: 'keys' },
  yamlList: { of: 'a list in a YAML file, unless its key has a lower limit', max: 10_000, unit: 'entries' },
  fileProblems: { of: 'the report on a YAML file', max: 100, unit: 'problems', beyond: 'the others are not shown' },
  password: { of: 'a password', max: 500, unit: 'characters' },

  // The command line
  pause: { of: 'the length of a pause', max: 7, unit: 'days' },
  pauseReason: { of: 'the reason of a pause', max: 200, unit: 'characters' },
  scheduleAhead: { of: 'the time until a scheduled switchover', max: 30, unit: 'days' },
  restorePointName: { of: 'the name of a restore point', max: 63, unit: 'bytes' },
  reportArchive: { of: 'an archive of `cfha report`', max: 256 * megabyte, unit: 'bytes' },
  reportOutput: { of: 'the saved output of commands in that archive', max: 16 * megabyte, unit: 'bytes' },
  reportUnpacking: { of: 'the time to unpack that archive', max: 60, unit: 'seconds' },

  // Answers of other hosts and programs
  httpAnswer: { of: 'an answer of a health endpoint or a webhook', max: megabyte, unit: 'bytes' },
} as const satisfies Readonly<Record<string, Limit>>;

/** Returns a limit for a message, such as `1 MB` or `200 roles`. */
export function formatLimit({ max, unit }: Limit): string {
  return unit === 'bytes' ? formatSize(max) : `${max} ${unit}`;
}
