// What the journey does with each change: a kill, a writing client, and a failover afterwards.
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import { locateCa } from '../../../harness/region/kinds/tls.ts';
import { runUntil } from '../../../harness/region/kinds/jobs.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { waitForNextPromotion } from '../../../harness/region/until.ts';
import { sql } from '../../../harness/region/words.ts';
import { clientText, withClient } from '../../../harness/testbed/client-process.ts';
import type { Report } from '../../../harness/testbed/client/gaps.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { cfha, countFencings } from '../ends/checks.ts';

/** Waits until all standbys stream and the status finds nothing to do. Returns the primary. */
export async function untilWhole(stage: Stage): Promise<string> {
  const primary = await findPrimary(stage);
  const others = stage.nodes.filter((node) => node !== primary).sort();
  const streaming = "select application_name from pg_stat_replication where state = 'streaming' order by 1";
  await untilFits(
    'all standbys stream',
    () => sql(stage, primary, streaming),
    (names) => names.trim() === others.join('\n'),
  );
  await untilFits(
    'a status without problems',
    () => stage.on(primary, ['cfha', 'status']),
    ({ code }) => code === 0,
  );
  return primary;
}

/** Throws if an acknowledged row is lost. `work` returns the primary at its end. */
export async function underClient(stage: Stage, what: string, work: () => Promise<string>): Promise<Report> {
  const report = await withClient(stage.client(7200, { ca: locateCa(stage), everyMs: 100 }), async () => {
    await untilMoreRows(stage, await findPrimary(stage), 10);
    await untilMoreRows(stage, await work(), 10);
  });
  stage.say(`     ${what}: ${clientText(report)}`);
  expect(report.missing === 0, `${what}: acknowledged rows are lost`);
  return report;
}

/** Kills the command when its output matches `middle`, and runs it again. No node may be fenced. */
export async function killAndResume(stage: Stage, line: string, middle: RegExp): Promise<void> {
  const [command = '', ...options] = line.split(' ');
  const fencings = countFencings(stage);
  const { code, output } = await runUntil(stage, [command, stage.region.path, ...options], (text) => middle.test(text));
  stage.say(`$ cfha ${line}\n${output.trimEnd()}`);
  expect(code === null, `cfha ${line} was not killed, but has ended with ${code}`);
  await cfha(stage, line);
  expect(countFencings(stage) === fencings, `cfha ${line} has caused a fencing`);
}

/** Pulls the primary's plug. One of the other `candidates` must take over, and the lost node must return by itself. */
export async function tryFailover(stage: Stage, candidates: readonly string[] = stage.nodes): Promise<void> {
  const lost = await untilWhole(stage);
  await underClient(stage, `${lost} loses its power`, async () => {
    const next = await waitForNextPromotion(stage, () => stage.testbed.power('off', lost), 300);
    expect(next !== lost && candidates.includes(next), `${next} is the primary after the loss of ${lost}`);
    return next;
  });
  await untilWhole(stage);
}
