// Reports the progress of logical replication's initial table copies, for all regions, until every table is ready and
// receives changes.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { formatSize } from '../../lib/units/size.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { withSession } from '../look/connections.ts';
import { readCopyFacts } from '../look/copy-facts.ts';
import { buildGlobalLogin, readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import {
  computeCopyProgress,
  estimateSecondsLeft,
  sumCopyProgress,
  type CopyProgress,
} from '../rules/copy-progress.ts';
import { openFeedFile, printUnreadableRegions, type CommandIo, type FeedOptions } from './feed-command.ts';
import { createReporter } from '../../lib/command/plan.ts';
import { runReportingErrors, type Terminal } from '../../lib/host/terminal.ts';
import { createCopyCheck } from './waiting/feed-checks.ts';

const pollIntervalMs = 1000;
const reportIntervalMs = 10_000;
/** The command ends with an error if nothing is copied for this time. */
const maxStallMs = 600_000;

/**
 * Follows the copies of all tables that are published now, including those that an earlier run has started. Returns the
 * exit code.
 */
export async function followCopies(options: FeedOptions, terminal: Terminal): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 1;
  return runReportingErrors(terminal, async () => {
    const facts = await readFeedFacts(file, []);
    if (printUnreadableRegions(facts.readErrors, terminal)) return 1;
    return waitForInitialCopies(file, facts, { ...terminal, report: createReporter(options.json, terminal) });
  });
}

/**
 * Waits for the initial copies. Returns 0 when every table streams, 1 if the copies make no progress, 130 after an
 * interruption. PostgreSQL continues the copies after cfha exits.
 */
async function waitForInitialCopies(file: FeedFile, facts: FeedFacts, io: CommandIo): Promise<0 | 1 | 130> {
  return withSession(buildGlobalLogin(file), async (session) => {
    const start = { progress: await readProgress(session, facts), at: monotonicMs() };
    const check = createCopyCheck(file);
    let changed = start;
    let reported = start;
    for (;;) {
      const now = { progress: await readProgress(session, facts), at: monotonicMs() };
      if (formatProgressKey(now.progress) !== formatProgressKey(changed.progress)) changed = now;
      const end = findExitCode(now.progress, now.at - changed.at, io);
      if (end !== undefined || now.at - reported.at >= reportIntervalMs) {
        reportProgress(now.progress, estimateSecondsLeft(now.progress, start.progress, now.at - start.at), io);
        if (end === undefined) await check(reported.progress, now.progress);
        reported = now;
      }
      if (end !== undefined) return end;
      await sleep(pollIntervalMs);
    }
  });
}

async function readProgress(session: Session, { global, candidates }: FeedFacts): Promise<CopyProgress> {
  const all: CopyProgress[] = [];
  for (const { name, tables } of candidates)
    all.push(computeCopyProgress(tables, await readCopyFacts(session, name, global.version)));
  return sumCopyProgress(all);
}

/** Returns a text that changes whenever the copies make progress. */
const formatProgressKey = ({ copiedBytes, copiedTables, streamingTables }: CopyProgress): string =>
  [copiedBytes, copiedTables, streamingTables].join();

/** Returns the exit code if the wait is over; otherwise undefined. Prints the reason for an exit code other than 0. */
function findExitCode(
  { tables, streamingTables }: CopyProgress,
  stalledMs: number,
  { err, stopping }: CommandIo,
): 0 | 1 | 130 | undefined {
  if (streamingTables === tables) return 0;
  if (stalledMs > maxStallMs) {
    err(
      'cfha: nothing was copied for 10 minutes. The log of the global server has the reason; cfha feed status shows the tables\n',
    );
    return 1;
  }
  if (!stopping()) return undefined;
  err('cfha: stopped; PostgreSQL continues the copy, and cfha feed status shows the progress\n');
  return 130;
}

function reportProgress(progress: CopyProgress, secondsLeft: number | undefined, { report }: CommandIo): void {
  const { tables, copiedTables, bytes, copiedBytes, errors } = progress;
  const left = copiedTables === tables || secondsLeft === undefined ? '' : `, about ${secondsLeft} s left`;
  const failed = errors === 0 ? '' : `; ${errors} errors, see the log of the global server`;
  const text = `copied ${copiedTables} of ${tables} tables, ${formatSize(copiedBytes)} of ${formatSize(bytes)}${left}${failed}`;
  report('copy', { ...progress, secondsLeft }, text);
}
