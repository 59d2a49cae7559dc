// The watcher clears a failure: at once the first time, later after each further one. The tests read Pacemaker's and
// the watcher's records, so they hold on a slow machine too.
import { readLastFailure } from '../../../lib/pacemaker/last-failure.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { expectKept, survive } from '../../harness/region/survived.ts';
import { shell } from '../../harness/region/words.ts';
import { expect, staysWhile, waitUntil } from '../../harness/waiting.ts';
import { signalPostmaster, waitForWatcher } from './watcher-log.ts';

/** Returns when the node's watcher has cleared failures, in seconds since 1970. */
async function listClearings(stage: Stage, node: string): Promise<readonly number[]> {
  const log = await shell(stage, node, 'journalctl -b -o short-unix --unit=cfha-watcher');
  return [...log.matchAll(/^([\d.]+) .*clearing the failure/gm)].map(([, seconds]) => Number(seconds));
}

/**
 * Waits until the node's failure with this number in a row is recorded, and the region has recovered. Returns the time
 * of the failure.
 */
async function untilRejoined(stage: Stage, node: string, inRow: number): Promise<number> {
  const readTime = async (): Promise<number | undefined> => {
    const last = readLastFailure((await stage.look())?.attributes[node]);
    return last?.inRow === inRow ? last.at : undefined;
  };
  const at = await waitUntil(`failure ${inRow} of ${node} is recorded`, readTime, 120);
  await untilHealthy(stage, 180);
  return at;
}

async function expectVisible(stage: Stage, node: string, cause: RegExp): Promise<void> {
  const { stdout: status } = await stage.on(node, ['cfha', 'status']);
  const history = await shell(stage, node, 'cfha history');
  stage.say(status + history);
  const lastFailures = /^Last failure:.*(\n +.*)*/m.exec(status)?.[0] ?? '';
  expect(lastFailures.includes(`  ${node} at `), 'the status lacks the failure');
  expect(cause.test(history), 'the history lacks the failure');
}

export async function rejoinAtOnce(stage: Stage): Promise<void> {
  await waitForWatcher(stage);
  const survived = await survive(stage, (node) => signalPostmaster(stage, node, 'KILL'));
  const { before, after } = survived;
  expectKept(survived);
  await untilRejoined(stage, before, 1);
  await expectVisible(stage, before, /the postmaster has died|PostgreSQL failed/);
  await shell(stage, after, 'cfha switchover --yes');
  await untilHealthy(stage, 120);
  await signalPostmaster(stage, after, 'KILL');
  await untilRejoined(stage, after, 1);
  await expectVisible(stage, after, /streams\s+again/);
  for (const node of stage.nodes)
    expect((await listClearings(stage, node)).length === 1, `the watcher of ${node} has not cleared one failure`);
}

/** The watcher is restarted after each failure, so that only the node attribute can make it wait. */
export async function backOff(stage: Stage): Promise<void> {
  const primary = await waitForWatcher(stage);
  const standby = stage.otherThan(primary);
  const isStillPrimary = () => stage.look().then((seen) => seen && primaryOf(seen) === primary);
  await staysWhile(`${primary} is the primary`, isStillPrimary, async () => {
    for (const [n, leastSeconds] of [0, 15, 30, undefined].entries()) {
      await signalPostmaster(stage, standby, 'KILL');
      const failedAt = await untilRejoined(stage, standby, n + 1);
      const clearedAt = (await listClearings(stage, standby)).find((at) => at >= failedAt);
      const waited = clearedAt === undefined ? 'failure-timeout' : `${(clearedAt - failedAt).toFixed(1)} s`;
      stage.say(`failure ${n + 1}: cleared after ${waited}`);
      const isRight =
        leastSeconds === undefined ? clearedAt === undefined : (clearedAt ?? 0) >= failedAt + leastSeconds;
      expect(isRight, `failure ${n + 1} was cleared after ${waited}`);
      await shell(stage, standby, 'systemctl restart cfha-watcher');
    }
  });
}
