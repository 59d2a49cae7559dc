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

  // Answers of other hosts and programs
  httpAnswer: { of: 'an answer of a health endpoint or a webhook', max: megabyte, unit: 'bytes' },
} as const satisfies Readonly<Record<string, Limit>>;

/** Returns a limit for a message, such as `1 MB` or `200 roles`. */
export function formatLimit({ max, unit }: Limit): string {
  return unit === 'bytes' ? formatSize(max) : `${max} ${unit}`;
}
