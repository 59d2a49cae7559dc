// The file from which the health endpoint reads the state of the gate. The endpoint does not run as root, so it cannot read the nftables
// rules directly.
import { parseJson } from '../../lib/json.ts';

/** The file with the gate's state. Every user can read the file. A reboot removes both the file and the gate. */
export const gateRecordFile = '/run/cfha-global/gate.json';

/** The gate's state. `untilMs`: when the gate closes by itself (monotonic clock, ms); null if the gate has no time limit. */
export type GateRecord = { readonly open: boolean; readonly untilMs: number | null };

/** Whether the gate is open according to the text of its file. Without a readable file the gate counts as closed. */
export function isGateOpen(text: string | undefined, nowMs: number): boolean {
  const record = parseJson(text) as Partial<Record<keyof GateRecord, unknown>> | null | undefined;
  if (record?.open !== true) return false;
  return record.untilMs === null || (typeof record.untilMs === 'number' && nowMs < record.untilMs);
}
