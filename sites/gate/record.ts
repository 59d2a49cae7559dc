// The gate's record: until when this host may accept clients. The guard enforces it. The health endpoint reads it,
// because only root can read the nftables rules.
import { parseJson } from '../../lib/json.ts';

/** The file with the gate's state. Every user can read the file. A reboot removes both the file and the gate. */
export const gateRecordFile = '/run/cfha-global/gate.json';

/**
 * The gate's state. `untilMs`: when the gate closes by itself (monotonic clock, ms); null if the gate has no time
 * limit.
 */
export type GateRecord = { readonly open: boolean; readonly untilMs: number | null };

/** Whether the gate is open according to the text of its file. Without a readable file the gate counts as closed. */
export function isGateOpen(text: string | undefined, nowMs: number): boolean {
  return nowMs < parseOpenUntilMs(text);
}

/** Whether the gate is open, and closes by itself. */
export function isGateLeased(text: string | undefined, nowMs: number): boolean {
  return isGateOpen(text, nowMs) && Number.isFinite(parseOpenUntilMs(text));
}

export function parseOpenUntilMs(text: string | undefined): number {
  const record = parseJson(text) as Partial<Record<keyof GateRecord, unknown>> | null | undefined;
  if (record?.open !== true) return 0;
  if (record.untilMs === null) return Infinity;
  return typeof record.untilMs === 'number' ? record.untilMs : 0;
}
