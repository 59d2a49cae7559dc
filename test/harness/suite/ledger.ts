// How a suite reports to scripts/test: a file with a line for each played case.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { Verdict } from './counts.ts';

/** `reason`: why the case was skipped. */
type CaseResult = Readonly<{ name: string; verdict: Verdict; seconds: number; reason?: string | undefined }>;

/** What scripts/test asks of a suite. No case starts after `untilMs`, a time of day. */
export type Instalment = Readonly<{ ledger: string; names: readonly string[]; untilMs?: number | undefined }>;

/** JSON has no raw tab, so this marks a line that was written completely. */
const end = '\t';

let isInterrupted = false;

/** After a signal, a case fails because its servers are removed. Such a case must stay without a result. */
export function stopRecording(): void {
  isInterrupted = true;
}

export function recordResult(ledger: string, result: CaseResult): void {
  if (isInterrupted) return;
  appendFileSync(ledger, `\n${JSON.stringify(result)}${end}`);
}

/** Returns the results, the oldest first. */
export function readLedger(ledger: string): readonly CaseResult[] {
  const lines = existsSync(ledger) ? readFileSync(ledger, 'utf8').split('\n') : [];
  return lines.filter((line) => line.endsWith(end)).map((line) => JSON.parse(line) as CaseResult);
}
