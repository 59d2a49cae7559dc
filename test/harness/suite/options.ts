// The options that every suite has.
import { parseArgs } from 'node:util';
import { majorVersions, type MajorVersion } from '../postgres/installations.ts';

export const usage = `scripts/test SUITE [OPTION]...

  --case TEXT  the tests whose names contain the text; may be given more than once
  --core       the tests that scripts/test plays by default
  --seed N     the seed of tests that choose by chance
  --jobs N     the number of tests at a time; always 1 on each testbed
  --postgres N the major version of PostgreSQL, 13 to 18, of suites without a testbed; otherwise Debian's newest
  --name NAME  the testbed's name
  --keep       keep the testbed, or the files of the servers
  --list       print the names of the tests`;

export type Options = Readonly<{
  case: readonly string[];
  core: boolean;
  seed?: number | undefined;
  jobs?: number | undefined;
  postgres?: MajorVersion | undefined;
  name?: string | undefined;
  keep: boolean;
  list: boolean;
  help: boolean;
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
      core: { type: 'boolean', default: false },
      seed: { type: 'string' },
      jobs: { type: 'string' },
      postgres: { type: 'string' },
      name: { type: 'string' },
      keep: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  return {
    ...values,
    seed: readNumber('seed', values.seed),
    jobs: readNumber('jobs', values.jobs),
    postgres: readMajorVersion(values.postgres),
    flags: flags.filter((name) => (values as Readonly<Record<string, unknown>>)[name] === true),
  };
}

function readNumber(name: string, text: string | undefined): number | undefined {
  if (text !== undefined && !/^[1-9]\d*$/.test(text)) throw new Error(`--${name} ${text}: expected a positive number`);
  return text === undefined ? undefined : Number(text);
}

function readMajorVersion(text: string | undefined): MajorVersion | undefined {
  const found = majorVersions.find((major) => String(major) === text);
  if (text !== undefined && found === undefined)
    throw new Error(`--postgres ${text}: expected one of ${majorVersions.join(', ')}`);
  return found;
}

export type Entry = Readonly<{ name: string; core: boolean }>;

/** The tests that `--case` and `--core` leave. Throws if there are none. */
export function chooseCases<C extends Entry>(cases: readonly C[], options: Options): readonly C[] {
  const chosen = cases.filter(
    ({ name, core }) =>
      (core || !options.core) && (options.case.length === 0 || options.case.some((text) => name.includes(text))),
  );
  if (chosen.length === 0) throw new Error(`no test has such a name; --list prints them`);
  return chosen;
}
