// cfha feed repair --watch: repairs each feed that may lack rows, for example after a region's failover has lost the slot. Before
// PostgreSQL 17, standbys have no copy of a logical slot by default.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { findAutomaticRepairObstacle } from '../rules/continuity.ts';
import { computeFeedStatus, buildContinuityFacts } from '../rules/stream.ts';
import { openFeedFile, type CommandIo } from './feed-command.ts';
import { compareFeeds, DeletionLimitError, type VerifyOptions } from './verify.ts';
import { repeatWork } from './watch.ts';
import { createReporter } from '../../lib/command/plan.ts';
import { performChange } from '../../lib/command/change.ts';
import { describeRepair } from './repair.ts';

/**
 * Runs until a signal ends the process. If the signal interrupts a repair, the next start of the command continues that repair. Returns 2
 * if the command is refused.
 */
export async function feedRepairWatchCommand(
  options: VerifyOptions,
  seconds: number,
  terminal: Terminal,
): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const io = { err: terminal.err, stopping: () => false, report: createReporter(options.json, terminal) };
  const regions = file.spec.regions.map(({ number }) => number);
  // Each region has its own loop, so that a long repair of one region does not delay the other regions.
  const files = file.spec.regions.map((region) => ({ ...file, spec: { ...file.spec, regions: [region] } }));
  const run = (): Promise<never> => {
    io.report('watch', { regions }, `checking the feeds of regions ${regions.join(', ')} every ${seconds} s`);
    return Promise.race(files.map((one) => repeatWork(createRepairAttempt(one, options, io), seconds, terminal)));
  };
  const plan = regions.map((region) => `whenever rows may be missing, ${describeRepair(region, options)}`);
  return performChange({ plan: () => ({ plan, run }) }, options, terminal);
}

/** Returns a function that repairs a feed if the global database may lack rows. `file` must contain exactly one region. */
function createRepairAttempt(file: FeedFile, options: VerifyOptions, io: CommandIo): () => Promise<number> {
  let deletionRefusal: string | undefined;
  return async () => {
    const [stream] = await readStreamFacts(file);
    if (stream?.subscriber === undefined || 'readError' in stream.publisher) return 0;
    const { region, state, reason } = computeFeedStatus(stream);
    if (!['lost', 'incomplete'].includes(state)) {
      deletionRefusal = undefined;
      return 0;
    }
    throwOnRepairObstacle(
      region,
      deletionRefusal ??
        findAutomaticRepairObstacle(
          buildContinuityFacts(stream.subscriber, stream.publisher),
          stream.subscriber.isEnabled,
        ),
    );
    io.report('gap', { region, state, reason }, `region ${region}: ${String(reason)}`);
    return compareFeeds(file, options, io).catch((error: unknown) => {
      // Do not retry after the repair has hit --max-deletions: each attempt would read all rows, and then hit the limit again.
      if (error instanceof DeletionLimitError)
        deletionRefusal = `the repair would delete more than ${options.maxDeletions} rows`;
      throw error;
    });
  };
}

/** Throws `OperationalError` if `obstacle` names a reason against an automatic repair. */
function throwOnRepairObstacle(region: number, obstacle: string | undefined): void {
  if (obstacle !== undefined)
    throw new OperationalError(
      `region ${region} is not repaired automatically, because ${obstacle}. Check the region, then run cfha feed repair --region ${region}`,
    );
}
