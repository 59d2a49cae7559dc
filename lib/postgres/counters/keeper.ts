// Decides when a service restores the counters of its primary: once after each promotion or crash, and again while
// tables are left.
import { setTimeout as sleep } from 'node:timers/promises';
import { findProcess, isAlive, type Process } from '../../host/processes/processes.ts';
import { describeSessionFailure } from '../client/failure.ts';
import type { ConnectionTarget } from '../client/session.ts';
import { describeSkippedTable, isHalted, isSameTable, type SkippedTable, type TableKey } from '../attempts/note.ts';
import { restoreCounters, type Blame, type Restoration } from './restoration.ts';

export type OwnPrimary = {
  /** Returns the superuser's login; undefined while the server accepts no sessions. */
  readonly findTarget: () => Promise<ConnectionTarget | undefined>;
  readonly log: (line: string) => void;
  readonly blame?: Blame;
};

/** Remembers the last culprit in this process. `readOthers` returns those that other nodes remember. */
export function createBlame(
  readOthers: () => Promise<readonly TableKey[]> = () => Promise.resolve([]),
): Blame & { readonly readOwn: () => TableKey | undefined } {
  let own: TableKey | undefined;
  return {
    add: (table) => void (own = table),
    list: async () => [...(own === undefined ? [] : [own]), ...(await readOthers())],
    readOwn: () => own,
  };
}

/**
 * `delayMs` leaves the disks to the returning clients and to a rewind. `retryMs` doubles with each pass, up to
 * `maxRetryMs`.
 */
const usualTimes = { delayMs: 15_000, retryMs: 30_000 };
const maxRetryMs = 3_600_000;

/** `review`: only looks whether someone has counted or dropped a skipped table. */
type Work = 'count' | 'review';

/** The time for which one run of the server is the primary. */
type Tenure = { readonly stop: AbortController; checkpointer?: Process | undefined };

/**
 * Returns a function that the service calls in each round: with undefined unless its server is a working primary, and
 * when it stops. The work runs in the background. After that, a call only looks whether a process lives.
 */
export function createCounterKeeper(times = usualTimes): (primary: OwnPrimary | undefined) => void {
  let tenure: Tenure | undefined;
  return (primary) => {
    if (tenure !== undefined && (primary === undefined || hasRestarted(tenure))) {
      tenure.stop.abort();
      tenure = undefined;
    }
    if (primary === undefined || tenure !== undefined) return;
    tenure = { stop: new AbortController() };
    void restoreUntilDone(tenure, primary, times);
  };
}

/** The postmaster survives the crash of a backend, but the checkpointer does not. */
const hasRestarted = ({ checkpointer }: Tenure): boolean => checkpointer !== undefined && !isAlive(checkpointer);

async function restoreUntilDone(
  tenure: Tenure,
  { findTarget, log, blame }: OwnPrimary,
  { delayMs, retryMs }: typeof usualTimes,
): Promise<void> {
  const { signal } = tenure.stop;
  let skipped: readonly SkippedTable[] = [];
  /** Returns the work that is left. */
  const pass = async (work: Work): Promise<Work | undefined> => {
    const target = await findTarget();
    if (target === undefined) return work;
    const result = await restoreCounters(target, signal, { onlyReview: work === 'review', blame });
    const before = skipped;
    skipped = result.skipped;
    for (const table of skipped.filter((one) => !before.some((known) => isSameTable(one, known))))
      log(`[TABLE_SKIPPED] ${describeSkippedTable(table)}`);
    if (work === 'count') describeRestoration(result).forEach((line) => log(line));
    tenure.checkpointer = findProcess(result.checkpointer);
    return tenure.checkpointer === undefined ? 'count' : findWorkLeft(work, before, result);
  };
  let pauseMs = delayMs;
  let backOffMs = retryMs;
  for (let work: Work | undefined = 'count'; work !== undefined;) {
    let mayHurry = false;
    try {
      await sleep(pauseMs, undefined, { signal });
      work = await pass(work);
      mayHurry = work === 'review';
    } catch (error) {
      if (signal.aborted) return;
      log(`autovacuum's counters are not restored yet: ${describeSessionFailure(error).message}`);
    }
    [pauseMs, backOffMs] = mayHurry ? [retryMs, retryMs] : [backOffMs, Math.min(2 * backOffMs, maxRetryMs)];
  }
}

function findWorkLeft(
  done: Work,
  before: readonly SkippedTable[],
  { isUnfinished, skipped }: Restoration,
): Work | undefined {
  if (done === 'count' ? isUnfinished : isHalted(before) && !isHalted(skipped)) return 'count';
  return skipped.length > 0 ? 'review' : undefined;
}

function describeRestoration({ restored, isUnfinished, failures }: Restoration): readonly string[] {
  const counts = `tables done: ${restored}, failures: ${failures.length}`;
  if (restored + failures.length === 0 && !isUnfinished) return [];
  return [
    ...[...new Set(failures)].slice(0, 10).map((failure) => `autovacuum's counters are not restored for ${failure}`),
    `restored autovacuum's counters (${counts})${isUnfinished ? '; what was busy follows later' : ''}`,
  ];
}
