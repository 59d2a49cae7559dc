// The command line of scripts/test.
import { parseArgs } from 'node:util';
import { countCommits, resultsFile } from '../../harness/checkout.ts';
import { labels, type Label } from '../../harness/suite/entry.ts';
import { readNumber, readOneOf } from '../../harness/suite/options.ts';
import { chooseDefaultParts } from './choice.ts';
import { parts, type Part } from './parts.ts';

const usage = `scripts/test [--fast | --only NAME | --label LABEL | --matrix | --list] [--seed N] [--record]
scripts/test (--release | --full) [--only NAME] [--minutes N | --status]
scripts/test SUITE [--case TEXT] [--level release] [--keep] [--seed N]...

  (nothing)      the checks, the unit tests, the default cases, and one journey in turn
  --fast         the checks and unit tests that a change concerns; needs no root
  --release      the cases of the release gate that lack a result for this candidate; then writes ${resultsFile}
  --full         the rolling run: the failed cases, the proofs of the support page, then the longest unplayed
  --minutes N    with --release or --full: start no case after N minutes
  --status       with --release or --full: print the results that count; exit code 1 if they block a release
  --only NAME    one part, whole, with the parts NAME-…; may be given more than once
  --case TEXT    with --only: the cases whose names contain the text; may be given more than once
  --label LABEL  all cases with a label: ${labels.join(', ')}
  --matrix       every platform of docs/start/support.md; the same as --only matrix
  --timed        soaks, sizes and limits of time, one suite at a time; the same as scripts/bench suites
  --seed N       selects the journey, the versions and all that is drawn; by default the number of commits
  --record       keep the results for the next release, as --release and --full always do
  --list         the names of the parts
  SUITE          a part that is a suite, with options of its own: scripts/test SUITE --help

The last line of a run is "Tests: N passed, N failed", with ", N skipped" if tests could not run here.

Examples:
  scripts/test wal --case disk         some cases of one suite
  scripts/test --full --minutes 120    the next two hours of the rolling run`;

const namedExtents = ['fast', 'release', 'full', 'timed'] as const;

export type Request = Readonly<{
  extent: (typeof namedExtents)[number] | 'default' | 'whole';
  parts: readonly Part[];
  label: Label | undefined;
  /** A case is played if its name contains one of these texts. */
  texts: readonly string[] | undefined;
  seed: number;
  minutes: number | undefined;
  status: boolean;
  record: boolean;
}>;

const flag = { type: 'boolean', default: false } as const;
const text = { type: 'string' } as const;
const options = {
  fast: flag,
  release: flag,
  full: flag,
  timed: flag,
  matrix: flag,
  status: flag,
  record: flag,
  list: flag,
  help: { ...flag, short: 'h' },
  only: { ...text, multiple: true },
  case: { ...text, multiple: true },
  label: text,
  seed: text,
  minutes: text,
} as const;

type Name = keyof typeof options;
type Relation = readonly (readonly [Name, readonly Name[]])[];

const excluded: Relation = [
  ['fast', ['release', 'full', 'timed', 'only', 'matrix', 'label', 'seed', 'record']],
  ['timed', ['release', 'full', 'label', 'record']],
  ['release', ['full', 'label']],
  ['full', ['label']],
  ['case', ['release', 'full', 'timed']],
  ['status', ['minutes', 'record']],
];

const needed: Relation = [
  ['minutes', ['release', 'full']],
  ['status', ['release', 'full']],
  ['case', ['only']],
];

/** Returns what to run, or the text to print. Throws if the options contradict each other. */
export function readCommandLine(argv: readonly string[]): Request | string {
  const { values } = parseArgs({ args: [...argv], options });
  if (values.help) return usage;
  if (values.list) return parts.map((part) => `${part.name.padEnd(25)}${part.title}`).join('\n');
  const has = (name: Name): boolean => Boolean(values[name]);
  checkCombination(has);
  const names = [...(values.only ?? []), ...(values.matrix ? ['matrix'] : [])].map((name) => findPart(name).name);
  const extent = namedExtents.find(has) ?? ((['only', 'matrix', 'label'] as const).some(has) ? 'whole' : 'default');
  const seed = readNumber('seed', values.seed) ?? countCommits();
  return {
    extent,
    parts: chooseParts(extent, names, seed),
    label: readOneOf('label', values.label, labels),
    texts: values.case,
    seed,
    minutes: readNumber('minutes', values.minutes),
    status: values.status,
    record: (['record', 'release', 'full'] as const).some(has),
  };
}

function checkCombination(has: (name: Name) => boolean): void {
  for (const [one, others] of needed)
    if (has(one) && !others.some(has)) throw new Error(`--${one} needs --${others.join(' or --')}`);
  for (const [one, others] of excluded) {
    const other = others.find(has);
    if (has(one) && other !== undefined) throw new Error(`--${one} and --${other} exclude each other`);
  }
}

function chooseParts(extent: Request['extent'], names: readonly string[], seed: number): readonly Part[] {
  if (extent === 'fast') return parts.filter(({ fastArgs }) => fastArgs !== undefined);
  if (extent === 'default') return chooseDefaultParts(parts, seed);
  return parts.filter((part) => names.length === 0 || names.some((name) => `${part.name}-`.startsWith(`${name}-`)));
}

export function findPart(name: string): Part {
  const part = parts.find((one) => one.name === name);
  if (part === undefined) throw new Error(`no part ${name}; scripts/test --list`);
  return part;
}
