// The command line of scripts/test.
import { parseArgs } from 'node:util';
import { labels, type Label } from '../../harness/suite/entry.ts';
import { readNumber, readOneOf } from '../../harness/suite/options.ts';
import { formerNames, parts, type Part } from './parts.ts';

const usage = `scripts/test [--fast | --only NAME | --label LABEL | --matrix | --list] [--record]
scripts/test --full [--only NAME] [--minutes N | --status]
scripts/test SUITE [--case TEXT] [--level default] [--keep] [--seed N]...

  (nothing)      the fast parts, the default cases of the suites, and this commit's sample of the others
  --sample N     the same with another sample
  --fast         the parts that need no root; what has passed with the same sources is not run again
  --only NAME    one part, whole, with the parts NAME-…; may be given more than once
  --label LABEL  all cases with a label: ${labels.join(', ')}
  --matrix       every platform of docs/start/support.md; the same as --only matrix
  --full         every case that has not passed for this tree; continues where it stopped
  --minutes N    with --full: start no case after N minutes
  --status       with --full: what has passed, failed and not run; exit code 0 only if all have passed
  --record       write the counts, the commit, the machine and the duration to docs/internals/test-report.md
  --list         the names of the parts
  SUITE          a part that is a suite, with options of its own: scripts/test SUITE --help

The last line of a run is "Tests: N passed, N failed", with ", N skipped" if tests could not run here.

Examples:
  scripts/test wal --case disk         some cases of one suite
  scripts/test --full --minutes 120    the next two hours of the full run`;

export type Request = Readonly<{
  extent: 'fast' | 'default' | 'whole' | 'full';
  parts: readonly Part[];
  label: Label | undefined;
  sample: number | undefined;
  minutes: number | undefined;
  status: boolean;
  record: boolean;
}>;

const flag = { type: 'boolean', default: false } as const;
const text = { type: 'string' } as const;
const options = {
  fast: flag,
  full: flag,
  matrix: flag,
  status: flag,
  record: flag,
  list: flag,
  help: { ...flag, short: 'h' },
  only: { ...text, multiple: true },
  label: text,
  sample: text,
  minutes: text,
} as const;

type Name = keyof typeof options;

const excluded: readonly (readonly [Name, readonly Name[]])[] = [
  ['fast', ['full', 'only', 'matrix', 'label', 'sample']],
  ['sample', ['full', 'only', 'matrix', 'label']],
  ['label', ['full']],
  ['status', ['minutes', 'record']],
];

/** Returns what to run, or the text to print. Throws if the options contradict each other. */
export function readCommandLine(argv: readonly string[]): Request | string {
  const { values } = parseArgs({ args: [...argv], options });
  if (values.help) return usage;
  if (values.list) return parts.map((part) => `${part.name.padEnd(20)}${part.title}`).join('\n');
  const has = (name: Name): boolean => Boolean(values[name]);
  checkCombination(has);
  const names = [...(values.only ?? []), ...(values.matrix ? ['matrix'] : [])].map((name) => findPart(name).name);
  const extent = findExtent(has);
  return {
    extent,
    parts: parts.filter(
      (part) =>
        isIn(extent, part) && (names.length === 0 || names.some((name) => `${part.name}-`.startsWith(`${name}-`))),
    ),
    label: readOneOf('label', values.label, labels),
    sample: readNumber('sample', values.sample),
    minutes: readNumber('minutes', values.minutes),
    status: values.status,
    record: values.record,
  };
}

function checkCombination(has: (name: Name) => boolean): void {
  const lone = (['minutes', 'status'] as const).find(has);
  if (lone !== undefined && !has('full')) throw new Error(`--${lone} needs --full`);
  for (const [one, others] of excluded) {
    const other = others.find(has);
    if (has(one) && other !== undefined) throw new Error(`--${one} and --${other} exclude each other`);
  }
}

function findExtent(has: (name: Name) => boolean): Request['extent'] {
  return (
    (['fast', 'full'] as const).find(has) ?? ((['only', 'matrix', 'label'] as const).some(has) ? 'whole' : 'default')
  );
}

const isIn = (extent: Request['extent'], { kind, fullOnly }: Part): boolean =>
  ({ fast: kind !== 'suite', default: !fullOnly, whole: true, full: true })[extent];

export function findPart(name: string): Part {
  const part = parts.find((one) => one.name === (formerNames[name] ?? name));
  if (part === undefined) throw new Error(`no part ${name}; scripts/test --list`);
  return part;
}
