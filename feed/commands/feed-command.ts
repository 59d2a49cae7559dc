// What all `cfha feed` commands share: they read the feed file, choose regions, and run the steps of a plan.
import type { Output, Terminal } from '../../lib/host/terminal.ts';
import { formatProblem } from '../../lib/config-file/yaml-file.ts';
import { buildGlobalLogin, buildRegionLogin, type FeedFacts } from '../look/feed-facts.ts';
import { withSession, type Login } from '../look/connections.ts';
import { readFeedFile, type FeedFile } from '../file/feed-file.ts';
import type { Step } from '../rules/steps/init-steps.ts';

export type FeedOptions = {
  readonly file: string;
  /** The numbers of the regions to act on; none: all regions of the file. */
  readonly regions: readonly number[];
  readonly json: boolean;
};

/** Returns the feed file with only the chosen regions. Prints all problems and returns undefined if there are any. */
export function openFeedFile(
  { file, regions }: Pick<FeedOptions, 'file' | 'regions'>,
  { err }: Output,
): FeedFile | undefined {
  const read = readFeedFile(file);
  if ('problems' in read) {
    for (const problem of read.problems) err(`${file}: ${formatProblem(problem)}\n`);
    return undefined;
  }
  const known = read.spec.regions.map(({ number }) => number);
  const unknown = regions.filter((number) => !known.includes(number));
  if (unknown.length > 0) {
    err(`cfha: ${file} has no region ${unknown.join(', ')}; its regions are ${known.join(', ')}\n`);
    return undefined;
  }
  const chosen = read.spec.regions.filter(({ number }) => regions.length === 0 || regions.includes(number));
  return { ...read, spec: { ...read.spec, regions: chosen } };
}

/** The time limit of a statement that changes something. A slot waits for the region’s running transactions, and a deletion may be long. */
const stepTimeoutMs = 3_600_000;

export type Surroundings = Pick<Terminal, 'err' | 'stopping'> & { readonly report: ReturnType<typeof createReporter> };

/** Prints the steps before they are performed; `nothing` if there are none. */
export function printPlan(steps: readonly Step[], nothing: string, { report }: Surroundings): void {
  steps.forEach(({ on, region, summary }, n) => report('plan', { on, region, summary }, `${n + 1}. ${summary}`));
  if (steps.length === 0) report('plan', { steps: 0 }, nothing);
}

/** Performs all steps and returns 0; 130 if an administrator stops the command between two steps. Throws `OperationalError` with a server’s error. */
export async function performSteps(
  file: FeedFile,
  steps: readonly Step[],
  { err, stopping, report }: Surroundings,
): Promise<0 | 130> {
  for (const step of steps) {
    if (stopping()) {
      err('cfha: stopped; the same command continues\n');
      return 130;
    }
    const { on, region, summary } = step;
    report('step', { on, region, summary }, summary);
    await performStep(file, step);
  }
  return 0;
}

async function performStep(file: FeedFile, step: Step): Promise<void> {
  const send = (statements: readonly string[]) =>
    withSession({ ...findLogin(file, step), timeoutMs: stepTimeoutMs }, async (session) => {
      for (const statement of statements) await session.query(statement);
    });
  try {
    await send(step.statements);
  } finally {
    // An error may have ended the first session.
    if (step.lastly !== undefined) await send(step.lastly);
  }
}

function findLogin(file: FeedFile, { on, region }: Step): Login {
  const spec = file.spec.regions.find(({ number }) => number === region);
  return on === 'global' || spec === undefined ? buildGlobalLogin(file) : buildRegionLogin(file, spec);
}

/** Returns a function that prints one JSON object per event, or a text. */
export function createReporter(json: boolean, { out }: Output) {
  return (event: string, content: object, text: string): void =>
    out(json ? `${JSON.stringify({ event, ...content })}\n` : `${text}\n`);
}

/** Prints why regions could not be read. Returns true if there are any. */
export function printSilentRegions(silent: FeedFacts['silent'], { err }: Output): boolean {
  const problems = Object.values(silent);
  for (const problem of problems) err(`cfha: ${problem}\n`);
  return problems.length > 0;
}
