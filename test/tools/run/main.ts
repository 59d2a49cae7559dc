// scripts/test: selects the parts and their extent, and counts the results. Runs the quick checks two at a time, then the other fast parts
// one after the other. Then the suites on the testbed run beside those on local servers. Last come the suites that need the host alone.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { countsLine, sum, type Counts } from '../../harness/suite/counts.ts';
import { buildExecutable, cleanUp, formerNames, parts, usesTestbed, type Part } from './parts.ts';
import { perform, root, runQuietly, type Outcome } from './perform.ts';
import { recordRun } from './report.ts';

const usage = `scripts/test [--fast | --only NAME | --matrix | --full | --list] [--record]
scripts/test SUITE [--case TEXT] [--core] [--keep] [--seed N]...

  (nothing)    every fast part, and the core of every other part that has one: 35 to 70 minutes on two cores
  --fast       the parts that need no testbed: three to eight minutes
  --only NAME  one part, whole, with the parts NAME-…; may be given more than once
  --matrix     every platform of docs/support.md; the same as --only matrix
  --full       every part, whole, however long
  --record     write the counts, the commit, the machine and the duration to docs/test-report.md
  --list       the names of the parts
  SUITE        a part that is a suite, with options of its own: scripts/test SUITE --help

A part that cannot run here fails. The last line is always "Tests: N passed, N failed".`;

type Choice = Readonly<{ chosen: readonly Part[]; whole: boolean }>;

function read(argv: readonly string[]): Choice | string {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      fast: { type: 'boolean' },
      full: { type: 'boolean' },
      matrix: { type: 'boolean' },
      only: { type: 'string', multiple: true, default: [] },
      record: { type: 'boolean' },
      list: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help) return usage;
  if (values.list) return parts.map((part) => `${part.name.padEnd(14)}${part.title}`).join('\n');
  const names = [...values.only, ...(values.matrix ? ['matrix'] : [])].map((name) => formerNames[name] ?? name);
  const unknown = names.find((name) => !parts.some((part) => part.name === name));
  if (unknown !== undefined) throw new Error(`no part ${unknown}; scripts/test --list`);
  if (names.length > 0)
    return {
      chosen: parts.filter((part) => names.some((name) => `${part.name}-`.startsWith(`${name}-`))),
      whole: true,
    };
  if (values.fast) return { chosen: parts.filter((part) => part.fast), whole: false };
  const whole = values.full ?? false;
  return { chosen: parts.filter(({ core }) => whole || core !== undefined), whole };
}

type Result = Outcome & Readonly<{ part: Part; seconds: number }>;

const heading = (part: Part): string => `== ${part.name}: ${part.title}\n`;

async function timed(part: Part, whole: boolean): Promise<Result> {
  const start = performance.now();
  const outcome = await perform(part, whole);
  return { part, ...outcome, seconds: (performance.now() - start) / 1000 };
}

async function shown(part: Part, whole: boolean): Promise<Result> {
  if (interrupted) return notRun(part);
  process.stdout.write(heading(part));
  const result = await timed(part, whole);
  process.stdout.write(`   ${summary(result)}\n`);
  return result;
}

/** The checks that print nothing while they run, each on one processor: two at a time. */
async function runChecks(checks: readonly Part[], whole: boolean): Promise<readonly Result[]> {
  const waiting = [...checks];
  const results: Result[] = [];
  const lane = async (): Promise<void> => {
    for (let part = waiting.shift(); part !== undefined; part = waiting.shift()) {
      const result = interrupted ? notRun(part) : await timed(part, whole);
      process.stdout.write(`${heading(part)}   ${summary(result)}\n`);
      results.push(result);
    }
  };
  await Promise.all([lane(), lane()]);
  return results;
}

async function runInOrder(chosen: readonly Part[], whole: boolean): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (const part of chosen) results.push(await shown(part, whole));
  return results;
}

/**
 * Two at a time: suites on a testbed wait most of the time for its nodes, and suites on local servers use the processors meanwhile. The
 * testbed of all parts serves one suite at a time. A suite with a testbed of its own fits beside either, and starts when a lane is free.
 */
async function runSuites(suites: readonly Part[], whole: boolean): Promise<readonly Result[]> {
  const results: Result[] = [];
  const either = suites.filter(({ testbed }) => testbed === 'own');
  const lane = async (own: readonly Part[]): Promise<void> => {
    for (const part of own) results.push(await shown(part, whole));
    for (let part = either.shift(); part !== undefined; part = either.shift()) results.push(await shown(part, whole));
  };
  await Promise.all([
    lane(suites.filter(({ testbed }) => testbed === 'shared')),
    lane(suites.filter(({ testbed }) => testbed === undefined)),
  ]);
  return results;
}

let interrupted = false;

function notRun(part: Part): Result {
  return { part, counts: { passed: 0, failed: 1 }, failures: ['interrupted'], seconds: 0 };
}

function summary({ part, counts, seconds }: Result): string {
  return `${part.name}: ${counts.passed} passed, ${counts.failed} failed, ${seconds.toFixed(1)} s`;
}

/** The part `build` builds by itself. */
async function isBuilt(chosen: readonly Part[]): Promise<boolean> {
  if (chosen.every(({ fast }) => fast) || chosen.some(({ name }) => name === 'build')) return true;
  process.stdout.write('building dist/cfha\n');
  return runQuietly(buildExecutable);
}

const isCheck = ({ counting }: Part): boolean => counting === 'as one';

const judgement = (result: Result): string => `   ${result.counts.failed > 0 ? 'FAIL' : 'ok  '} ${summary(result)}\n`;

/** What failed, once more at the end: the output above it is thousands of lines long. */
function failureText(results: readonly Result[]): string {
  const failed = results.filter(({ counts }) => counts.failed > 0);
  if (failed.length === 0) return '';
  return `== failures\n${failed.map(({ part, failures }) => failures.map((line) => `   ${part.name}: ${line}\n`).join('')).join('')}`;
}

async function runAll({ chosen, whole }: Choice): Promise<Counts> {
  if (!(await isBuilt(chosen))) return { passed: 0, failed: 1 };
  const isAlone = ({ alone, timed }: Part): boolean => alone === true || (whole && timed === true);
  const results = [
    ...(await runChecks(chosen.filter(isCheck), whole)),
    ...(await runInOrder(
      chosen.filter((part) => part.fast && !isCheck(part)),
      whole,
    )),
    ...(await runSuites(
      chosen.filter((part) => !part.fast && !isAlone(part)),
      whole,
    )),
    ...(await runInOrder(chosen.filter(isAlone), whole)),
  ];
  if (chosen.some(usesTestbed) && process.getuid?.() === 0) await runQuietly(cleanUp);
  process.stdout.write(`== all parts\n${results.map(judgement).join('')}${failureText(results)}`);
  if (process.argv.includes('--record')) recordRun(results);
  return sum(results.map(({ counts }) => counts));
}

/** Plays a suite with options of its own. Returns its exit code. */
async function playSuite(name: string, options: readonly string[]): Promise<number> {
  const part = parts.find((each) => each.name === (formerNames[name] ?? name));
  if (part?.program === undefined) throw new Error(`no suite ${name}; scripts/test --list`);
  const plays = !['--list', '--help', '-h'].some((option) => options.includes(option));
  if (plays && !(await runQuietly(buildExecutable))) return 1;
  const [, ...args] = part.program;
  return spawnSync(process.execPath, [...args, ...options], { cwd: root, stdio: 'inherit' }).status ?? 1;
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    interrupted = true; // the part that runs gets the signal as well and ends
  });
}

try {
  const argv = process.argv.slice(2);
  const [first = '-', ...rest] = argv;
  const choice = first.startsWith('-') ? read(argv) : undefined;
  if (choice === undefined) {
    process.exitCode = await playSuite(first, rest);
  } else if (typeof choice === 'string') {
    process.stdout.write(`${choice}\n`);
  } else {
    const counts = await runAll(choice);
    process.stdout.write(`${countsLine(counts)}\n`);
    process.exitCode = counts.failed > 0 ? 1 : 0;
  }
} catch (error) {
  process.stderr.write(`scripts/test: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
