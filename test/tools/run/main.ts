// scripts/test: builds the executable, runs the chosen parts, and prints their counts.
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { readCheckout } from '../../harness/cache/sources.ts';
import { root } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import { countsLine, none, sum } from '../../harness/suite/counts.ts';
import { stopRecording } from '../../harness/suite/ledger.ts';
import { claimTestbeds, listTestbeds } from './claims.ts';
import { findPart, readCommandLine, type Request } from './command-line.ts';
import { buildExecutable } from './executable.ts';
import { readStandings } from './full/instalment.ts';
import { formatStatus, hasPassed } from './full/standing.ts';
import { runInLanes } from './lanes.ts';
import { sharedTestbeds, type Part } from './parts.ts';
import { formatResult, type Result } from './perform.ts';
import { choosePlayer, type Player } from './players.ts';
import { mustRunNode, stopSignals } from './process.ts';
import { recordRun } from './report.ts';

const describe = (error: unknown): string => (error instanceof Error ? error.message : String(error));

const fail = (part: Part, reason: string): Result => ({
  part,
  counts: { ...none, failed: 1 },
  remarks: [reason],
  seconds: 0,
});

async function playParts({ parts, extent }: Request, play: Player): Promise<readonly Result[]> {
  const interruption = new AbortController();
  // The parts that run get the signal as well, and end.
  for (const signal of stopSignals) process.on(signal, () => interruption.abort()).on(signal, stopRecording);
  const results: Result[] = [];
  const unfinished = new Set(parts);
  await runInLanes(parts, ['whole', 'full'].includes(extent), async (part) => {
    const result = interruption.signal.aborted
      ? fail(part, 'interrupted')
      : await play(part).catch((error: unknown) => fail(part, describe(error)));
    if (result !== undefined) results.push(result);
    unfinished.delete(part);
    if (![...unfinished].some(({ testbed }) => testbed === part.testbed)) await removeSharedTestbed(part);
  });
  return results;
}

async function removeSharedTestbed({ testbed }: Part): Promise<void> {
  const name = sharedTestbeds.find((one) => one === testbed);
  if (name !== undefined && process.getuid?.() === 0)
    await mustRunNode('test/harness/testbed/main.ts', 'down', '--wipe', '--name', name);
}

/** Repeats what has not passed, because the output above it is thousands of lines long. */
function printSummary(results: readonly Result[]): void {
  say('== all parts');
  for (const result of results) say(`   ${result.counts.failed > 0 ? 'FAIL' : 'ok  '} ${formatResult(result)}`);
  const remarks = results.flatMap(({ part, remarks }) => remarks.map((line) => `   ${part.name}: ${line}`));
  if (remarks.length > 0) say(['== failed or skipped', ...remarks].join('\n'));
}

async function printStatus(parts: readonly Part[]): Promise<number> {
  const standings = await readStandings(parts, readCheckout());
  say(formatStatus(standings));
  return hasPassed(standings) ? 0 : 1;
}

async function run(request: Request): Promise<number> {
  await claimTestbeds(listTestbeds(request.parts));
  const sources = readCheckout();
  if (request.parts.some(({ computes }) => !computes)) await buildExecutable(sources);
  const results = await playParts(request, await choosePlayer(request, sources));
  printSummary(results);
  if (request.record) recordRun(results);
  const isComplete = request.extent === 'full' && (await printStatus(request.parts)) === 0;
  const counts = sum(results.map((result) => result.counts));
  say(countsLine(counts));
  return counts.failed === 0 && (counts.passed > 0 || isComplete) ? 0 : 1;
}

async function prepareSuite(part: Part, args: readonly string[]): Promise<void> {
  const { name } = parseArgs({ args, options: { name: { type: 'string' } }, strict: false }).values;
  await claimTestbeds(typeof name === 'string' ? [name] : listTestbeds([part]));
  await buildExecutable(readCheckout());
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
  if (typeof request !== 'string') return request.status ? printStatus(request.parts) : run(request);
  say(request);
  return 0;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`scripts/test: ${describe(error)}\n`);
  process.exitCode = 2;
}
