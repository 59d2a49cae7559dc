// The watcher's task for the preferred primary. When a return is due, the primary starts the switchover. That runs in a
// unit of its own, which a restart of the watcher does not interrupt.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { deleteFile, readText } from '../../../lib/host/files/disk.ts';
import { getInvokedPath } from '../../../lib/host/processes/own-executable.ts';
import { findNode, isPrimary } from '../../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { readPreference, type Preference } from '../../../lib/pacemaker/placement/preference.ts';
import { unitMs } from '../../../lib/units/duration.ts';
import { returnResultFile, returnUnit } from '../../../meta/watcher.ts';
import { readMeasurements } from '../../../status/collect/measurements.ts';
import { countReturns, returnCountAttribute, returnTopic } from '../../../status/facts/topics/placement.ts';
import type { Actor } from '../../actor.ts';
import type { MeasureContext } from '../../measurer.ts';
import { isUnitWorking, runProgram, writeAttribute } from '../../../operate/roles/change/programs.ts';
import { addReturnLook, findReasonToWait, type ReturnMemory } from './return-rules.ts';
import { transientUnitArgv } from '../../../lib/host/processes/systemd.ts';

/** What the watcher knows since this node became the primary. `attemptMs`: when a switchover was last seen running. */
type Tenure = { readonly beganMs: number; memory?: ReturnMemory; attemptMs: number };

const retryMs = 2 * unitMs.minutes;
const underWay = 'the switchover is under way';

async function startSwitchover({ view, exec, log }: MeasureContext, { node }: Preference): Promise<void> {
  deleteFile(returnResultFile);
  const command = [getInvokedPath(), 'switchover', `--resource=${view.resource}`, '--to-preferred', '--yes'] as const;
  await runProgram(transientUnitArgv([`--unit=${returnUnit}`, '--property=KillMode=mixed'], command), exec);
  log(`returning the primary to ${node}; see journalctl -u ${returnUnit}`);
}

async function advanceReturn(tenure: Tenure, preference: Preference, context: MeasureContext): Promise<string> {
  const { view, exec } = context;
  const facts = { view, preference, measurements: await readMeasurements(exec), nowMs: timeOfDayMs() };
  tenure.memory = addReturnLook(tenure.memory, facts, monotonicMs());
  if (!(await isUnitWorking(returnUnit, exec))) {
    const reason = findReasonToWait(tenure.memory, facts);
    if (reason !== undefined) return `no return yet: ${reason}`;
    if (monotonicMs() - tenure.attemptMs < retryMs)
      return `the last attempt has ended: ${readText(returnResultFile) ?? `see journalctl -u ${returnUnit}`}`;
    await startSwitchover(context, preference);
  }
  tenure.attemptMs = monotonicMs();
  return underWay;
}

/** Only the primary may write a permanent attribute (meta/attributes.ts). */
async function clearReturnCounts({ view, exec, log }: MeasureContext): Promise<void> {
  for (const { name } of view.nodes.filter((node) => countReturns(node) > 0)) {
    await writeAttribute({ ...returnCountAttribute, node: name, value: undefined }, exec);
    log(`the earlier returns to ${name} no longer count`);
  }
}

export function createReturnTask(): Actor<string> {
  let tenure: Tenure | undefined;
  const act = async (context: MeasureContext): Promise<string | undefined> => {
    const { view, node } = context;
    tenure = isPrimary(view, findNode(view, node))
      ? (tenure ?? { beganMs: monotonicMs(), attemptMs: -Infinity })
      : undefined;
    if (tenure === undefined) return undefined;
    const preference = readPreference(view.meta);
    if (preference !== undefined && !isSameNode(preference.node, node))
      return advanceReturn(tenure, preference, context);
    if (preference === undefined || monotonicMs() - tenure.beganMs > unitMs.days) await clearReturnCounts(context);
    return undefined;
  };
  return { topic: returnTopic, intervalMs: 5000, limitMs: 30_000, act };
}
