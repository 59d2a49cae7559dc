// Helpers for all `cfha feed` commands: read the feed file, select regions, and run the steps of a plan.
import type { Output, Terminal } from '../../lib/host/terminal.ts';
import { formatProblem } from '../../lib/config-file/yaml-file.ts';
import { buildGlobalLogin, buildRegionLogin, type FeedFacts, findUnknownServer } from '../look/feed-facts.ts';
import type { Login } from '../look/connections.ts';
import { readFeedFile, type FeedFile } from '../file/feed-file.ts';
import { findSetupDifferences } from '../rules/desired/differences.ts';
import type { Step } from '../rules/steps/init-steps.ts';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import { createReporter, type Report } from '../../lib/command/plan.ts';
import { withAttendedSession, type WaitIo } from './waiting/attended-session.ts';
import { requireTls } from '../rules/desired/tls.ts';

export type FeedOptions = {
  readonly file: string;
  /** The numbers of the regions to act on. An empty list selects all regions of the file. */
  readonly regions: readonly number[];
  readonly json: boolean;
};

/**
 * Reads the feed file, and returns it with only the selected regions. If the file or the selection has problems, prints
 * them and returns undefined.
 */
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

/**
 * The time limit of a step's statement, in ms. The limit is high, because creating a slot waits for the region’s
 * running transactions, and a DELETE may be slow.
 */
const stepTimeoutMs = 3_600_000;

export type CommandIo = Pick<Terminal, 'err' | 'stopping'> & { readonly report: Report };

/** `requiresTls`: for a server without the keys `ca` and `sslmode`. */
export type FeedChangeOptions = FeedOptions & ChangeOptions & { readonly requiresTls?: boolean };

/** Opens the feed file, and hands the plan for it to `performChange`. */
export async function changeFeed(
  options: FeedChangeOptions,
  terminal: Terminal,
  plan: (file: FeedFile, io: CommandIo) => Promise<Proposal>,
): Promise<number> {
  const given = openFeedFile(options, terminal);
  if (given === undefined) return 2;
  const { spec } = given;
  const strict = { ...spec, global: requireTls(spec.global), regions: spec.regions.map(requireTls) };
  const file = options.requiresTls === true ? { ...given, spec: strict } : given;
  const io = { ...terminal, report: createReporter(options.json, terminal) };
  const propose = async (): Promise<Proposal> => {
    const refused = await findUnknownServer(file);
    return refused === undefined ? plan(file, io) : { refused };
  };
  const code = await performChange({ plan: propose, stopping: io.stopping }, options, terminal);
  return code === 1 && io.stopping() ? 130 : code;
}

/** `printFacts` prints what the steps rest on. `nothing`: the text for a plan without steps. */
export type PlanContext = Readonly<{ file: FeedFile; io: CommandIo; printFacts?: () => void; nothing?: string }>;

export function proposeSteps(
  steps: readonly Step[],
  { file, io, printFacts, nothing = 'Nothing to do.' }: PlanContext,
): Proposal {
  const print = (report: Report): void => {
    printFacts?.();
    steps.forEach(({ on, region, summary }, n) => report('plan', { on, region, summary }, `${n + 1}. ${summary}`));
    if (steps.length === 0) report('plan', { steps: 0 }, nothing);
  };
  if (steps.length === 0) return { nothing, print };
  // Only the statements name the skipped transaction. Those for a region are left out, because a password has a new
  // salt each time.
  const identity = steps.map((step) => (step.on === 'global' ? step : step.summary));
  return { plan: steps.map(({ summary }) => summary), identity, print, run: () => performSteps(file, steps, io) };
}

/**
 * Performs all steps and returns 0, or 130 if an administrator stops the command between two steps. Throws
 * `OperationalError` if a statement fails.
 */
export async function performSteps(
  file: FeedFile,
  steps: readonly Step[],
  { err, stopping, report }: CommandIo,
): Promise<0 | 130> {
  for (const step of steps) {
    if (stopping()) {
      err('cfha: stopped; run the same command again to continue\n');
      return 130;
    }
    const { on, region, summary } = step;
    report('step', { on, region, summary }, summary);
    await performStep(file, step, { err, stopping });
  }
  return 0;
}

async function performStep(file: FeedFile, step: Step, io: WaitIo): Promise<void> {
  const send = (statements: readonly string[]) =>
    withAttendedSession({ ...findLogin(file, step), timeoutMs: stepTimeoutMs }, io, async (session) => {
      for (const statement of statements) await session.query(statement);
    });
  try {
    await send(step.statements);
  } finally {
    // The statements in `step.lastly` use a new session, because an error may have closed the session of
    // `step.statements`.
    if (step.lastly !== undefined) await send(step.lastly);
  }
}

function findLogin(file: FeedFile, { on, region }: Step): Login {
  const spec = file.spec.regions.find(({ number }) => number === region);
  return on === 'global' || spec === undefined ? buildGlobalLogin(file) : buildRegionLogin(file, spec);
}

/** Prints why each unreadable region could not be read. Returns true if there is such a region. */
export function printUnreadableRegions(readErrors: FeedFacts['readErrors'], { err }: Output): boolean {
  const problems = Object.values(readErrors);
  for (const problem of problems) err(`cfha: ${problem}\n`);
  return problems.length > 0;
}

/**
 * Reports how the feeds differ from the feed file, in the tables `names` or else in all. Returns true if a difference
 * is fatal.
 */
export function reportSetupDifferences(
  regions: FeedFacts['candidates'],
  names: readonly string[],
  report: Report,
): boolean {
  const all = regions.flatMap(({ number, setup }) =>
    findSetupDifferences(setup, names).map((one) => ({ region: number, ...one })),
  );
  for (const one of all)
    report('setup', one, `region ${one.region}: ${one.text}. To do: cfha feed init --region ${one.region}`);
  return all.some(({ isFatal }) => isFatal);
}
