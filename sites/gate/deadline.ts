// Reads and writes the gate's record, as the time until which this host may accept clients (monotonic clock, ms).
import { monotonicMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { writePublicFile } from '../site/public-file.ts';
import { gateRecordFile, parseOpenUntilMs, type GateRecord } from './record.ts';

/** Returns 0 for a gate that was closed, and Infinity for one without a time limit. */
export const readOpenUntilMs = (): number => parseOpenUntilMs(readText(gateRecordFile));

/**
 * Record an opening after the table has opened, and a closing before it closes, so that no health check sends clients
 * to a closed port.
 */
export function recordOpenUntil(untilMs: number): void {
  const open = untilMs > 0;
  const record: GateRecord = { open, untilMs: open && untilMs < Infinity ? untilMs : null };
  writePublicFile(gateRecordFile, `${JSON.stringify(record)}\n`);
}

export const isRecordedOpen = (): boolean => monotonicMs() < readOpenUntilMs();
