// Plays the jobs of a run when their lanes and the machine have room, and prints the progress.
import { describeError } from '../../harness/figures.ts';
import { say } from '../../harness/suite/case.ts';
import { none } from '../../harness/suite/counts.ts';
import { stopRecording } from '../../harness/suite/ledger.ts';
import type { Job } from './choice.ts';
import { claimAllCores, claimCore, claimTestbeds } from '../../harness/testbed/host/claims.ts';
import { placeOf, runInLanes } from './lanes.ts';
import { sharedTestbeds, type Part } from './parts.ts';
import type { Outcome } from './perform.ts';
import { mustRunNode, stopSignals } from './process.ts';

type Play = (job: Job) => Promise<Outcome>;

const fail = (part: Part, reason: string): Outcome => ({
  part,
  counts: { ...none, failed: 1 },
  remarks: [reason],
  seconds: 0,
});

/** No job starts after `untilMs`, a time of day. */
export async function playJobs(jobs: readonly Job[], play: Play, untilMs = Infinity): Promise<readonly Outcome[]> {
  const leaveTestbed = await holdTestbeds(jobs);
  const interruption = new AbortController();
  // The parts that run get the signal as well, and end.
  for (const signal of stopSignals) process.on(signal, () => interruption.abort()).on(signal, stopRecording);
  const outcomes: Outcome[] = [];
  const running = new Set<string>();
  const timer = setInterval(() => say(formatProgress(outcomes, jobs.length, [...running])), 60_000);
  const playIfDue = async (job: Job): Promise<void> => {
    if (interruption.signal.aborted || Date.now() > untilMs) return;
    running.add(job.part.name);
    const playing = playOnCores(job, play, interruption.signal);
    outcomes.push(await playing.catch((error: unknown) => fail(job.part, describeError(error))));
    running.delete(job.part.name);
  };
  await runInLanes(jobs, async (job) => {
    await playIfDue(job);
    await leaveTestbed(job).catch((error: unknown) => outcomes.push(fail(job.part, describeError(error))));
  });
  clearInterval(timer);
  if (interruption.signal.aborted) throw new Error('interrupted');
  return outcomes;
}

/** Returns what to call after each job. The last job of a testbed frees it for other runs. */
async function holdTestbeds(jobs: readonly Job[]): Promise<(ended: Job) => Promise<void>> {
  const open = new Map(jobs.filter(({ part }) => part.testbed).map((job) => [job, placeOf(job.part)]));
  const releases = await claimTestbeds([...open.values()]);
  return async (ended) => {
    const name = placeOf(ended.part);
    if (open.delete(ended) && ![...open.values()].includes(name))
      await stopIfShared(name, '--wipe').finally(releases.get(name));
  };
}

async function playOnCores(job: Job, play: Play, signal: AbortSignal): Promise<Outcome> {
  const { testbed, alone } = job.part;
  if (testbed === undefined && !alone) return play(job);
  const release = await (alone ? claimAllCores : claimCore)(signal);
  return play(job)
    .finally(() => stopIfShared(placeOf(job.part)))
    .finally(release);
}

/** A stopped testbed keeps its saved regions for the next suite. */
async function stopIfShared(name: string, ...options: readonly string[]): Promise<void> {
  if (sharedTestbeds.some((one) => one === name) && process.getuid?.() === 0)
    await mustRunNode('test/harness/testbed/main.ts', 'down', '--name', name, ...options);
}

function formatProgress(outcomes: readonly Outcome[], total: number, running: readonly string[]): string {
  const failed = outcomes.filter(({ counts }) => counts.failed > 0).length;
  const minute = Math.round(process.uptime() / 60);
  return `== minute ${minute}: ${outcomes.length} of ${total} parts done, ${failed} failed; running: ${running.join(', ')}`;
}
