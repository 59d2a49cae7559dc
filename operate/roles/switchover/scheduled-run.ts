// The switchover that systemd begins at the scheduled time. If the region is not healthy, the switchover is cancelled,
// and the reason is recorded in the CIB.
import { setTimeout } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { runReportingErrors, type Terminal } from '../../../lib/host/terminal.ts';
import { readLocalName } from '../../../lib/pacemaker/attributes.ts';
import { recordSwitchoverResultArgv, type ScheduledSwitchover } from '../../../lib/pacemaker/cib/schedule.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { isUnknown } from '../../../status/judge/finding.ts';
import type { RegionCommandOptions } from '../change/perform.ts';
import { switchoverCommand } from './command.ts';
import { readRegion } from '../../../status/collect/cib-query.ts';
import { findDueSchedule, removeTimerArgv } from './schedule.ts';
import { readRegionStatus } from '../../../status/read.ts';
import type { RegionStatus } from '../../../status/report/region-status.ts';

type Consents = Pick<RegionCommandOptions, 'waitForTransactions' | 'acceptLoss'>;

/** A switchover is cancelled if its start would be delayed by more than this time. */
const maxStartDelayMs = 300_000;

/**
 * Runs the scheduled switchover, and returns the exit code. `at`: the time of the systemd timer, in ms since 1970. If
 * the switchover was cancelled or moved to another time, nothing is done, and 0 is returned.
 */
export function runScheduledSwitchover(
  { resource, waitForTransactions, acceptLoss }: Pick<RegionCommandOptions, 'resource'> & Consents,
  at: number,
  terminal: Terminal,
): Promise<number> {
  const exec = createSpawnExec();
  return runReportingErrors(terminal, async () => {
    const view = await waitForRegion(exec, resource, terminal);
    const node = await readLocalName(exec);
    const record = findDueSchedule(view, at, node);
    const { code, result } =
      record === undefined
        ? { code: 0, result: 'this switchover was already cancelled; nothing was done' }
        : await attemptSwitchover(record, { view, exec, terminal, waitForTransactions, acceptLoss });
    terminal.out(`${result}\n`);
    await recordResult(await readRegion(exec, resource), exec, { at, node, result: record && result });
    return code;
  });
}

/**
 * Reads the region, and retries for up to `maxStartDelayMs`. After a boot, Pacemaker answers only when the node has
 * joined the cluster.
 */
async function waitForRegion(exec: Exec, resource: string | undefined, { stopping }: Terminal): Promise<View> {
  const end = monotonicMs() + maxStartDelayMs;
  for (;;) {
    try {
      return await readRegion(exec, resource);
    } catch (error) {
      if (!(error instanceof OperationalError) || stopping() || monotonicMs() > end) throw error;
      await setTimeout(2000);
    }
  }
}

type SwitchoverOutcome = { readonly at: number; readonly node: string; readonly result: string | undefined };

/**
 * Records the result and removes the timer, unless an administrator has scheduled another switchover on this node
 * meanwhile.
 */
async function recordResult(present: View, exec: Exec, { at, node, result }: SwitchoverOutcome): Promise<void> {
  const isPresent = findDueSchedule(present, at, node) !== undefined;
  const recorded =
    isPresent && result !== undefined
      ? await exec({ argv: recordSwitchoverResultArgv(result), timeoutMs: 60_000 })
      : undefined;
  if (isPresent || present.schedule?.node !== node) await exec({ argv: removeTimerArgv, timeoutMs: 60_000 });
  if (recorded !== undefined && recorded.code !== 0)
    throw new OperationalError(`the result could not be recorded in the CIB: ${recorded.stderr.trim()}`);
}

/** Returns why a scheduled switchover is cancelled; undefined in a healthy region. */
export function findReasonToCancelSwitchover({ code, judgement }: RegionStatus): string | undefined {
  const { notWritable, problems, warnings } = judgement;
  // A missing measurement is no evidence against the switchover, and a switchover is the remedy for these warnings.
  const remedied: readonly string[] = ['RESTART_PENDING', 'SLOT_UNPROTECTED'];
  const objections = [...problems, ...warnings].filter((one) => !isUnknown(one) && !remedied.includes(one.code));
  return (code === 4 ? notWritable : objections[0])?.says;
}

type SwitchoverContext = Consents & { readonly view: View; readonly exec: Exec; readonly terminal: Terminal };
type SwitchoverResult = { readonly code: number; readonly result: string };

async function attemptSwitchover(
  { at, to, node }: ScheduledSwitchover,
  { view, exec, terminal, waitForTransactions, acceptLoss }: SwitchoverContext,
): Promise<SwitchoverResult> {
  if (timeOfDayMs() - at > maxStartDelayMs) return describeCancellation(`${node} was off at that time`);
  const obstacle = findReasonToCancelSwitchover(await readRegionStatus(view.resource, exec));
  if (obstacle !== undefined) return describeCancellation(obstacle);
  const options = { resource: view.resource, to, waitForTransactions, acceptLoss, plan: false, yes: true, json: false };
  const { last, out, err } = captureLastMessage(terminal);
  const code = await switchoverCommand(options, { ...terminal, out, err });
  return code === 2
    ? describeCancellation(last())
    : { code, result: `${code === 0 || code === 3 ? 'done' : 'failed'}: ${last()}` };
}

/**
 * Wraps `out` and `err`, which still print to the terminal. The added function `last` returns the last printed message
 * as one line.
 */
export function captureLastMessage({ out, err }: Pick<Terminal, 'out' | 'err'>) {
  let last = '';
  const recording = (print: (text: string) => void) => (text: string) => {
    last = cleanLine(
      text
        .trim()
        .replace(/^cfha: /, '')
        .replaceAll('\n', '; '),
    );
    print(text);
  };
  return { out: recording(out), err: recording(err), last: () => last };
}

function describeCancellation(because: string): SwitchoverResult {
  return { code: 2, result: `cancelled: ${because}` };
}
