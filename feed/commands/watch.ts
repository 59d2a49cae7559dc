// The option --watch of `cfha feed status` and `cfha feed repair`: repeats the command at intervals. The status lines
// have the format of the replication lines in evm.log, the application log of CloudForms. So administrators of
// CloudForms can read the lines as before.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { runReportingErrors, type Output } from '../../lib/host/terminal.ts';
import { computeFeedStatus, type StreamFacts } from '../rules/stream.ts';
import { formatReplicationStatus, formatTimeUntilSlotLoss, type WalPositions } from '../rules/stream-text.ts';

/**
 * Repeats `work` until a signal ends the process. An error, such as an unreachable server, does not stop the loop, and
 * is printed only if it differs from the previous error.
 */
export async function repeatWork(work: () => Promise<number>, seconds: number, { err }: Output): Promise<never> {
  for (let last = ''; ; await sleep(seconds * 1000)) {
    let problem = '';
    await runReportingErrors({ err: (text) => (problem = text) }, work);
    if (problem !== last) err(problem);
    last = problem;
  }
}

/**
 * Returns a function that formats a region's status line. The line shows the changes since the previous line of that
 * region.
 */
export function createLogFormatter(): (stream: StreamFacts) => string {
  const samples = new Map<number, WalPositions & { readonly atMs: number }>();
  const describe = (stream: StreamFacts): string => {
    const slot = 'readError' in stream.publisher ? undefined : stream.publisher.slot;
    const { state, reason = '' } = computeFeedStatus(stream);
    if (slot === undefined) return `${state}: ${reason}`;
    const now = { written: slot.writtenBytes, confirmed: slot.writtenBytes - slot.backlogBytes, atMs: monotonicMs() };
    const last = samples.get(stream.region) ?? now;
    samples.set(stream.region, now);
    const grownBytes = slot.backlogBytes - (last.written - last.confirmed);
    const left = formatTimeUntilSlotLoss(grownBytes, (now.atMs - last.atMs) / 1000, slot.safeBytes);
    return `${formatReplicationStatus(last, now)}${state === 'streaming' ? '' : ` (${state}: ${reason}${left})`}`;
  };
  return (stream) => `${new Date(timeOfDayMs()).toISOString()} region ${stream.region}: ${describe(stream)}\n`;
}
