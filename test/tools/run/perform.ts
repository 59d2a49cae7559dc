// Runs one part. The output of a suite is printed as it comes, each line with the suite's name, since two suites run at a time. The output
// of a quick check is printed at its end, if it failed.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { countsOfJest, countsOfOne, countsOfOutput, findFailures, isCountsLine, judged, type Counts } from '../../harness/suite/counts.ts'; // prettier-ignore
import { commandOf, type Command, type Part } from './parts.ts';

export const root = join(import.meta.dirname, '../../..');

/** Columns of the longest name of a suite. */
const nameWidth = 12;

type Ran = Readonly<{ code: number; lines: readonly string[]; late: boolean }>;

/** The counts of a part, and lines that explain its failures. */
export type Outcome = Readonly<{ counts: Counts; failures: readonly string[] }>;

/** Runs the core or the whole of a part and counts. */
export async function perform(part: Part, whole: boolean): Promise<Outcome> {
  if (part.needsRoot && process.getuid?.() !== 0) {
    const failure = 'needs root: sudo scripts/test';
    process.stdout.write(`  ${failure}\n`);
    return { counts: { passed: 0, failed: 1 }, failures: [failure] };
  }
  return performCommand(part, { command: commandOf(part, whole), minutes: part.minutes[whole ? 1 : 0] });
}

type Extent = Readonly<{ command: Command; minutes: number }>;

async function performCommand(part: Part, { command, minutes }: Extent): Promise<Outcome> {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-test-'));
  try {
    const report = join(folder, 'report.json');
    const json = part.counting === 'by jest' ? ['--json', `--outputFile=${report}`] : [];
    const ran = await run([...command, ...json], {
      minutes,
      name: part.counting === 'by its last line' ? part.name : undefined,
    });
    const counts = judged(countsOf(part, ran, report), ran.code);
    if (counts.failed === 0) return { counts, failures: [] };
    const explanation = explain(part, command, ran);
    process.stdout.write(explanation.map((line) => `  ${line}\n`).join(''));
    return { counts, failures: [...findFailures(ran.lines), ...explanation.slice(-shownAgain)] };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function countsOf(part: Part, { code, lines }: Ran, report: string): Counts | undefined {
  switch (part.counting) {
    case 'as one':
      return countsOfOne(code);
    case 'by its last line':
      return countsOfOutput(lines);
    case 'by jest':
      try {
        return countsOfJest(readFileSync(report, 'utf8'));
      } catch {
        return undefined; // it ended before it wrote a report
      }
  }
}

/** Lines of a quick check that the end of the run repeats. */
const shownAgain = 10;

function explain(part: Part, command: Command, { code, lines, late }: Ran): readonly string[] {
  const shown = part.counting === 'by its last line' ? [] : lines.filter((line) => !isJestsJson(line));
  const how = late ? 'took too long and was stopped' : `exit code ${code}`;
  return [...shown, `${command.join(' ')}: ${how}`];
}

/** `jest --json` prints its report as well, on one line. */
function isJestsJson(line: string): boolean {
  return line.startsWith('{"num');
}

const forwarded = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** In an object, for the type checker: a timer sets it while we wait. */
type Lateness = { late: boolean };

async function run(
  command: Command,
  {
    minutes,
    name,
  }: Readonly<{
    minutes: number;
    /** Before each printed line; undefined: prints nothing. */ name: string | undefined;
  }>,
): Promise<Ran> {
  const [program, ...args] = command;
  // a group of its own: all that a part has started ends with it
  const child = spawn(program === 'node' ? process.execPath : program, args, {
    cwd: root,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const lines: string[] = [];
  const note = (line: string): void => {
    lines.push(line);
    if (name !== undefined && !isCountsLine(line)) process.stdout.write(`  ${name.padEnd(nameWidth)} ${line}\n`);
  };
  for (const stream of [child.stdout, child.stderr]) createInterface({ input: stream }).on('line', note);
  const outcome: Lateness = { late: false };
  const timer = setTimeout(() => {
    outcome.late = true;
    stop(child);
  }, minutes * 60_000);
  const pass = (signal: NodeJS.Signals): void => signalGroup(child, signal);
  for (const signal of forwarded) process.on(signal, pass);
  const code = await exitCode(child);
  clearTimeout(timer);
  for (const signal of forwarded) process.off(signal, pass);
  return { ...outcome, lines, code: outcome.late ? 124 : code };
}

/** Runs a command that tidies up or prepares; its words matter only if it fails. True if it went well. */
export async function runQuietly(command: Command): Promise<boolean> {
  const { code, lines } = await run(command, { minutes: 5, name: undefined });
  if (code !== 0) process.stdout.write(lines.map((line) => `  ${line}\n`).join(''));
  return code === 0;
}

function exitCode(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('error', () => resolve(127));
    child.once('exit', () => setTimeout(() => destroyStreams(child), 2000).unref());
    child.once('close', (code, signal) => resolve(code ?? (signal === null ? 1 : 128)));
  });
}

/** A daemon that a part left behind holds its output open; we do not wait for it. */
function destroyStreams(child: ChildProcess): void {
  child.stdout?.destroy();
  child.stderr?.destroy();
}

const patienceMs = 60_000;

/** First kindly, so that a testbed is taken down. */
function stop(child: ChildProcess): void {
  signalGroup(child, 'SIGTERM');
  setTimeout(() => signalGroup(child, 'SIGKILL'), patienceMs).unref();
}

function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, signal);
  } catch {
    // the group is gone
  }
}
