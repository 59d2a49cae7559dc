// cfha feed repair --watch: repairs each feed that may lack rows, for example after a region's failover has lost the
// slot. Before PostgreSQL 17, standbys have no copy of a logical slot by default. The command may run on several hosts,
// of which one repairs at a time.
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { performChange } from '../../lib/command/change.ts';
import { createReporter } from '../../lib/command/plan.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { feedHeartbeatMs, type FeedServiceState } from '../../meta/feed/service.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin } from '../look/feed-facts.ts';
import { createRepairAttempt, type AttemptOutcome } from '../service/attempt.ts';
import { announceRegions } from '../service/locks.ts';
import { openFeedFile } from './feed-command.ts';
import { describeRepair } from './repair.ts';
import type { VerifyOptions } from './verify.ts';
import { repeatWork } from './watch.ts';

export type RepairWatchOptions = VerifyOptions & { readonly stateFile?: string | undefined };

/** By region: why the last check or repair has failed. */
type RegionProblems = ReadonlyMap<number, string>;

/**
 * Returns a function that writes the state file. That function throws `OperationalError` if the file cannot be written.
 */
function createStateWriter(path: string, problems: RegionProblems): () => Promise<number> {
  const startedMs = monotonicMs();
  return () => {
    const state: FeedServiceState = { startedMs, writtenMs: monotonicMs(), problems: [...problems.values()] };
    try {
      replaceFile(path, `${JSON.stringify(state)}\n`, { uid: -1, gid: -1, mode: 0o600 });
    } catch (error) {
      throw new OperationalError(`--state-file ${path} cannot be written: ${formatErrorMessage(error)}`);
    }
    return Promise.resolve(0);
  };
}

/**
 * Shows `cfha feed status` in the global database that the service works. Keeps announcing the regions without a
 * problem. Throws `OperationalError` when the session fails.
 */
function announceService(file: FeedFile, problems: RegionProblems): Promise<never> {
  return withSession(buildGlobalLogin(file), async (session) => {
    for (; ; await sleep(feedHeartbeatMs)) {
      const served = file.spec.regions.flatMap(({ number }) => (problems.has(number) ? [] : number));
      await announceRegions(session, served);
    }
  });
}

/**
 * Runs until a signal ends the process. If the signal interrupts a repair, the next start of the command continues that
 * repair. Returns 2 if the command is refused.
 */
export async function feedRepairWatchCommand(
  options: RepairWatchOptions,
  seconds: number,
  terminal: Terminal,
): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const io = { err: terminal.err, stopping: () => false, report: createReporter(options.json, terminal) };
  const regions = file.spec.regions.map(({ number }) => number);
  const problems = new Map<number, string>();
  // Each region has its own loop, so that a long repair of one region does not delay the other regions.
  const rounds = file.spec.regions.map((region) => {
    const attempt = createRepairAttempt({ ...file, spec: { ...file.spec, regions: [region] } }, options, io);
    return () => recordOutcome(attempt, region.number, problems);
  });
  const heartbeats = [
    () => announceService(file, problems),
    ...(options.stateFile === undefined ? [] : [createStateWriter(resolve(options.stateFile), problems)]),
  ];
  const run = (): Promise<never> => {
    io.report('watch', { regions }, `checking the feeds of regions ${regions.join(', ')} every ${seconds} s`);
    return Promise.race([
      ...rounds.map((round) => repeatWork(round, seconds, terminal)),
      ...heartbeats.map((beat) => repeatWork(beat, feedHeartbeatMs / 1000, terminal)),
    ]);
  };
  const plan = regions.map((region) => `whenever rows may be missing, ${describeRepair(region, options)}`);
  return performChange({ plan: () => ({ plan, run }) }, options, terminal);
}

async function recordOutcome(
  attempt: () => Promise<AttemptOutcome>,
  region: number,
  problems: Map<number, string>,
): Promise<number> {
  try {
    if ((await attempt()) === 'done') problems.delete(region);
    return 0;
  } catch (error) {
    problems.set(region, formatErrorMessage(error));
    throw error;
  }
}
