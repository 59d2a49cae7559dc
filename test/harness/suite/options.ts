// The options that every suite has.
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { countCommits } from '../checkout.ts';
import { majorVersions, type MajorVersion } from '../postgres/installations.ts';
import { labels, levels, type Choice } from './entry.ts';
import type { Instalment } from './ledger.ts';

export const usage = `scripts/test SUITE [OPTION]...

  --case TEXT      the tests whose names contain the text; may be given more than once
  --label LABEL    the tests with this label: ${labels.join(', ')}
  --level LEVEL    the tests up to this level: ${levels.join(', ')}
  --timed          judge the limits of time, and play the level bench too
  --seed N         the seed of all that is drawn or dealt in turn; by default the number of commits
  --jobs N         the number of tests at a time; always 1 on each testbed
  --postgres N     the major version of PostgreSQL, 13 to 19, of suites without a testbed; otherwise Debian's newest
  --name NAME      the testbed's name
  --keep           keep the testbed, or the files of the servers
  --list [--json]  print the tests with their levels and labels`;

export type Options = Choice &
  Readonly<{
    seed: number;
    jobs?: number | undefined;
    postgres?: MajorVersion | undefined;
    name?: string | undefined;
    keep: boolean;
    list: boolean;
    json: boolean;
    help: boolean;
    instalment?: Instalment | undefined;
    /** Those of the suite's own flags that are given. */
    flags: readonly string[];
  }>;

/** Reads the options of a suite, and its own `flags`. Throws if one is unknown or has a value that is no number. */
export function readOptions(argv: readonly string[], flags: readonly string[] = []): Options {
  const own = Object.fromEntries(flags.map((name) => [name, { type: 'boolean' }] as const));
  const { values } = parseArgs({
    args: [...argv],
    options: {
      ...own,
      case: { type: 'string', multiple: true, default: [] },
      timed: { type: 'boolean', default: false },
      level: { type: 'string' },
      label: { type: 'string' },
      instalment: { type: 'string' },
      json: { type: 'boolean', default: false },
      seed: { type: 'string' },
      jobs: { type: 'string' },
      postgres: { type: 'string' },
      name: { type: 'string' },
      keep: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  const instalment = readInstalment(values.instalment);
  return {
    ...values,
    level: readOneOf('level', values.level, levels) ?? (values.timed ? 'bench' : 'full'),
    label: readOneOf('label', values.label, labels),
    instalment,
    names: instalment?.names,
    seed: readNumber('seed', values.seed) ?? countCommits(),
    jobs: readNumber('jobs', values.jobs),
    postgres: readOneOf('postgres', values.postgres, majorVersions),
    flags: flags.filter((name) => (values as Readonly<Record<string, unknown>>)[name] === true),
  };
}

export function readNumber(name: string, text: string | undefined): number | undefined {
  if (text !== undefined && !/^[1-9]\d*$/.test(text)) throw new Error(`--${name} ${text}: expected a positive number`);
  return text === undefined ? undefined : Number(text);
}

export function readOneOf<const T>(name: string, text: string | undefined, allowed: readonly T[]): T | undefined {
  const found = allowed.find((one) => String(one) === text);
  if (text !== undefined && found === undefined)
    throw new Error(`--${name} ${text}: expected one of ${allowed.join(', ')}`);
  return found;
}

function readInstalment(file: string | undefined): Instalment | undefined {
  return file === undefined ? undefined : (JSON.parse(readFileSync(file, 'utf8')) as Instalment);
}
