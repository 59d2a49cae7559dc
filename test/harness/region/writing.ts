// Work on a region while a client writes.
import { withClient } from '../testbed/client-process.ts';
import type { Report } from '../testbed/client/gaps.ts';
import { expect } from '../waiting.ts';
import { untilPrimary } from './kinds/jobs.ts';
import { untilHealthy, type Stage } from './stage.ts';
import { untilMoreRows } from './survived.ts';
import { sql } from './words.ts';

/** Does the work while a client writes. Throws if an acknowledged row is lost. */
export async function expectNoLoss(stage: Stage, what: string, work: () => Promise<unknown>): Promise<Report> {
  const report = await withClient(stage.client(3000), async () => {
    await untilMoreRows(stage, await untilPrimary(stage), 50);
    await work();
    await untilMoreRows(stage, await untilPrimary(stage), 50);
  });
  const { missing, acknowledged, longestGap } = report;
  stage.say(`     ${what}: ${missing} of ${acknowledged} rows lost; longest gap ${longestGap.toFixed(2)} s`);
  expect(missing === 0, 'acknowledged rows are lost');
  return report;
}

/** Like `expectNoLoss`, and throws if the region is not healthy afterwards, or if Pacemaker has recorded a failure. */
export async function whileWriting(stage: Stage, what: string, work: () => Promise<unknown>): Promise<Report> {
  const report = await expectNoLoss(stage, what, work);
  await untilHealthy(stage, 120);
  return report;
}

/**
 * Like `whileWriting`, and throws if a server has restarted or changed its role. Unlike a limit for the gap, that holds
 * on a slow machine.
 */
export async function whileUndisturbed(stage: Stage, what: string, work: () => Promise<unknown>): Promise<void> {
  const describeServers = async () =>
    (
      await Promise.all(
        stage.nodes.map((node) => sql(stage, node, 'select pg_postmaster_start_time(), pg_is_in_recovery()')),
      )
    ).join('');
  const before = await describeServers();
  await whileWriting(stage, what, work);
  expect((await describeServers()) === before, `a server was restarted or promoted: ${what}`);
}
