// scripts/mutants: changes the rules one by one, and prints which changes no test finds.
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../harness/checkout.ts';
import { whyEqual } from './equal.ts';
import { mutantsOf } from './mutations.ts';
import type { NumberedMutant } from './switches.ts';
import { relatedTests, tryMutants } from './trials.ts';

const usage = `scripts/mutants [--sample N] [--seed S] [--file TEXT] [--jobs N] [--schedules N] [--list] [--json]

Makes small changes to the rules, one at a time, and runs the unit tests that reach the changed place, and for the
agent's rules simulated schedules. A change that all of them accept has lived: a test is missing, or the code makes no
difference.

  --sample N     the number of changes, drawn at random (300); all: every one
  --seed S       of the draw (1)
  --file TEXT    only files whose path contains TEXT
  --jobs N       at the same time (2)
  --schedules N  simulated schedules for a change of the agent's rules that the unit tests accept (2000; 0: none)
  --list         print the changes, and try none
  --json         one object: {"tried", "found", "folders": {FOLDER: {"tried", "found"}},
                 "lived": [{"file", "line", "change", "why"?}]}

Exit code: 0 every change was found or is explained in test/tools/mutants/equal.ts, 1 some lived, 2 wrong usage.

Examples:
  scripts/mutants --sample 45
  scripts/mutants --sample all --file agent/rules/sync/record-proof.ts`;

/** The rules: what a wrong sign turns into lost commits, two primaries, a deleted backup or a false "yes". */
const places = [
  'agent/rules',
  'sites/rules',
  'sites/lease',
  'sites/wal-retention',
  'wal',
  'lib/postgres/wal/wal-files.ts',
  'lib/postgres/wal/timeline-history.ts',
  'lib/postgres/wal/lsn.ts',
  'lib/postgres/wal/wal-names.ts',
  'bootstrap/plan.ts',
  'backup/rules',
  'status/judge',
  'update',
] as const;

type Options = ReturnType<typeof read>;

function read() {
  const { values } = parseArgs({
    options: {
      sample: { type: 'string', default: '300' },
      seed: { type: 'string', default: '1' },
      file: { type: 'string', default: '' },
      jobs: { type: 'string', default: '2' },
      schedules: { type: 'string', default: '2000' },
      list: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  return {
    ...values,
    sample: values.sample === 'all' ? Infinity : number('sample', values.sample),
    jobs: number('jobs', values.jobs),
    schedules: number('schedules', values.schedules),
    seed: number('seed', values.seed),
  };
}

function number(name: string, text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new Error(`--${name} ${text}: a number is expected`);
  return Number(text);
}

function filesOf(place: string): readonly string[] {
  if (place.endsWith('.ts')) return [place];
  return readdirSync(join(root, place), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .sort()
    .map((name) => `${place}/${name}`);
}

/**
 * Numbers from 0 to 1 that are the same for the same seed. https://en.wikipedia.org/wiki/Linear_congruential_generator
 */
function drawn(seed: number): () => number {
  let state = seed >>> 0;
  return () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
}

function sampleOf(all: readonly NumberedMutant[], { sample, seed }: Options): readonly NumberedMutant[] {
  const next = drawn(seed);
  return all
    .map((mutant) => ({ mutant, order: next() }))
    .sort((a, b) => a.order - b.order)
    .slice(0, sample)
    .map(({ mutant }) => mutant);
}

type Result = NumberedMutant & { readonly by: string | undefined };

async function main(): Promise<number> {
  const options = read();
  if (options.help) return print(usage);
  const all = places
    .flatMap(filesOf)
    .filter((path) => path.includes(options.file))
    .flatMap((path) => mutantsOf(path, readFileSync(join(root, path), 'utf8')))
    .map((mutant, id) => ({ ...mutant, id }));
  const sample = sampleOf(all, options);
  if (options.list) return print(sample.map(inWords).join('\n'));
  const results: Result[] = [];
  for (const room of new Set(sample.map(roomOf))) {
    const files = new Set(sample.filter((mutant) => roomOf(mutant) === room).map(({ file }) => file));
    const mutants = all.filter(({ file }) => files.has(file));
    const preparation = {
      mutants,
      tests: relatedTests([...files]),
      schedules: room === 'agent' ? options.schedules : 0,
    };
    const waiting = sample.filter((mutant) => roomOf(mutant) === room);
    const take = (mutant: NumberedMutant, by: string | undefined): void => {
      process.stderr.write(`${by === undefined ? 'LIVED' : 'found'}  ${inWords(mutant)}  ${by ?? ''}\n`);
      results.push({ ...mutant, by });
    };
    await Promise.all(Array.from({ length: options.jobs }, () => tryMutants(preparation, () => waiting.shift(), take)));
  }
  return report(results, options);
}

/** The tests of a room are loaded together. */
const roomOf = ({ file }: NumberedMutant): string => file.replace(/\/.*/, '');

const inWords = ({ file, line, change }: NumberedMutant): string => `${file}:${line}  ${change}`;

function report(results: readonly Result[], { json }: Options): 0 | 1 {
  const lived = results.filter(({ by }) => by === undefined).map((mutant) => ({ ...mutant, why: whyEqual(mutant) }));
  const count = (some: readonly Result[]) => ({
    tried: some.length,
    found: some.filter(({ by }) => by !== undefined).length,
  });
  const names = [...new Set(results.map(({ file }) => dirname(file)))].sort();
  const folders = names.map((name) => [name, count(results.filter(({ file }) => dirname(file) === name))] as const);
  const total = count(results);
  if (json) {
    const brief = lived.map(({ file, line, change, why }) => ({ file, line, change, why }));
    print(JSON.stringify({ ...total, folders: Object.fromEntries(folders), lived: brief }));
  } else {
    for (const [name, { tried, found }] of folders) print(`${name.padEnd(28)} ${found} of ${tried} found`);
    print(`${total.tried} changes: ${total.found} found, ${lived.length} lived`);
    for (const mutant of lived) print(`  ${inWords(mutant)}${mutant.why === undefined ? '' : `: ${mutant.why}`}`);
  }
  return lived.every(({ why }) => why !== undefined) ? 0 : 1;
}

function print(text: string): 0 {
  process.stdout.write(`${text}\n`);
  return 0;
}

try {
  process.exitCode = await main();
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
