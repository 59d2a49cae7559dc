// scripts/test: builds the executable, runs the chosen parts, and prints their counts.
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { readCheckout, type Sources } from '../../harness/cache/sources.ts';
import { resultsFolder, root } from '../../harness/checkout.ts';
import { describeError } from '../../harness/figures.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, sum } from '../../harness/suite/counts.ts';
import { isInGate } from '../../harness/suite/entry.ts';
import { readCatalog, type Listed } from './catalog.ts';
import {
  hasFailed,
  isInDefaultRun,
  listDueInGate,
  makeJobs,
  makeRecordedJobs,
  orderRollingRun,
  type Job,
} from './choice.ts';
import { claimAllCores, claimCore, claimTestbeds } from '../../harness/testbed/host/claims.ts';
import { findPart, readCommandLine, type Request } from './command-line.ts';
import { holdExecutable } from '../../harness/cache/executable.ts';
import { closeGate, makeStamp, readCandidate } from './gate.ts';
import { playJob, playUnlessPassed } from './job.ts';
import { estimateSeconds, placeOf } from './lanes.ts';
import { parts as allParts, type Part } from './parts.ts';
import { formatOutcome, type Outcome } from './perform.ts';
import { stopSignals } from './process.ts';
import { playJobs } from './queue.ts';
import { formatStatus } from './status.ts';

const omitBench = (all: readonly Listed[]): readonly Listed[] => all.filter(({ level }) => level !== 'bench');

/** Only a run that records or judges results needs the history, which a shallow clone lacks. */
const listCases = ({ parts, record, status }: Request, sources: Sources): Promise<readonly Listed[]> =>
  readCatalog(parts, sources, record || status ? readCandidate() : undefined);

function chooseJobs({ extent, label, texts, record }: Request, all: readonly Listed[]): readonly Job[] {
  const make = record ? makeRecordedJobs : makeJobs;
  switch (extent) {
    case 'fast':
    case 'default':
      return make(all.filter(isInDefaultRun));
    case 'whole':
      return make(
        omitBench(all)
          .filter(({ labels }) => label === undefined || labels?.includes(label))
          .filter(({ name }) => texts?.some((text) => name.includes(text)) ?? true),
      );
    case 'release':
      return make(listDueInGate(all));
    case 'full':
      return orderRollingRun(omitBench(all));
    case 'timed':
      return make(all.filter(({ level, part }) => level === 'bench' || part.timed)).map((job) => ({
        ...job,
        part: { ...job.part, alone: true },
      }));
  }
}

function announce(jobs: readonly Job[], { seed, minutes = Infinity }: Request): void {
  const cases = jobs.flatMap((job) => job.cases);
  const unknown = cases.filter(({ last }) => last === undefined).length;
  const recorded = `about ${Math.ceil(estimateSeconds(jobs) / 60)} minutes for ${cases.length - unknown} cases`;
  say(`Expected: ${recorded}${unknown > 0 ? `, and ${unknown} cases without a recorded time` : ''} (--seed ${seed})`);
  if (minutes !== Infinity) say(`No case starts after ${minutes} minutes.`);
}

/** Repeats what has not passed, because the output above it is thousands of lines long. */
function printSummary(outcomes: readonly Outcome[]): void {
  say(`== all parts, in ${(process.uptime() / 60).toFixed(1)} minutes`);
  for (const one of outcomes) say(`   ${one.counts.failed > 0 ? 'FAIL' : 'ok  '} ${formatOutcome(one)}`);
  const remarks = outcomes.flatMap(({ part, remarks }) => remarks.map((line) => `   ${part.name}: ${line}`));
  if (remarks.length > 0) say(['== failed or skipped', ...remarks].join('\n'));
}

/** Returns true if nothing blocks a release. */
function printStatus({ extent }: Request, listed: readonly Listed[]): boolean {
  const all = omitBench(listed);
  say(formatStatus(all.filter((one) => extent !== 'release' || isInGate(one) || hasFailed(one))));
  const blocking = extent === 'release' ? listDueInGate(all) : all.filter(hasFailed);
  for (const { part, cases } of makeJobs(blocking)) say(`Due before a release: ${cases.length} of ${part.name}`);
  return blocking.length === 0;
}

async function play(request: Request, sources: Sources): Promise<readonly Outcome[]> {
  const { extent, seed, minutes } = request;
  const all = await listCases(request, sources);
  const stamp = request.record ? makeStamp() : undefined;
  const jobs = chooseJobs(request, all);
  if (extent === 'fast') return playJobs(jobs, ({ part }) => playUnlessPassed(part, sources));
  announce(jobs, request);
  if (jobs.some(({ part }) => !part.computes)) await holdExecutable(sources);
  const untilMs = minutes === undefined ? undefined : Date.now() + minutes * 60_000;
  return playJobs(jobs, (job) => playJob(job, { seed, untilMs, stamp, isTimed: extent === 'timed' }), untilMs);
}

/** Returns true if nothing is due. After a run of all parts without a failure, writes the results of the release. */
async function judgeGate(request: Request, sources: Sources, hasRunPassed: boolean): Promise<boolean> {
  const all = await listCases(request, sources);
  const isClear = printStatus(request, all);
  if (isClear && hasRunPassed && request.parts.length === allParts.length)
    closeGate(all.flatMap(({ counted }) => counted ?? []));
  return isClear;
}

async function run(request: Request): Promise<boolean> {
  const sources = readCheckout();
  if (request.status) return printStatus(request, await listCases(request, sources));
  mkdirSync(resultsFolder, { recursive: true });
  const outcomes = await play(request, sources);
  printSummary(outcomes);
  const counts = sum(outcomes.map((one) => one.counts));
  const hasPassed = counts.failed === 0 && (request.extent === 'release' || counts.passed > 0);
  const isGateClear = request.extent !== 'release' || (await judgeGate(request, sources, hasPassed));
  say(countsLine(counts));
  return hasPassed && isGateClear;
}

async function prepareSuite(part: Part, args: readonly string[]): Promise<void> {
  const { name, timed } = parseArgs({ args, options: { name: { type: 'string' } }, strict: false }).values;
  await holdExecutable(readCheckout());
  if (part.testbed) await claimTestbeds([typeof name === 'string' ? name : placeOf(part)]);
  if (part.alone ?? timed) await claimAllCores();
  else if (part.testbed) await claimCore();
}

/** Plays a suite with options of its own. */
async function playSuite(part: Part, options: readonly string[]): Promise<number> {
  const { name, kind, args } = part;
  if (kind !== 'suite') throw new Error(`${name} is no suite; run scripts/test --only ${name}`);
  if (!['--list', '--help', '-h'].some((option) => options.includes(option))) await prepareSuite(part, options);
  // The suite gets a terminal's signals too, and needs time to remove its testbed.
  for (const signal of stopSignals) process.on(signal, () => undefined);
  return spawnSync(process.execPath, [...args, ...options], { cwd: root, stdio: 'inherit' }).status ?? 1;
}

async function main(argv: readonly string[]): Promise<number> {
  const [first = '-', ...rest] = argv;
  if (!first.startsWith('-')) return playSuite(findPart(first), rest);
  const request = readCommandLine(argv);
  if (typeof request !== 'string') return (await run(request)) ? 0 : 1;
  say(request);
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`scripts/test: ${describeError(error)}\n`);
  process.exitCode = 2;
}
