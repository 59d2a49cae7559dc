// The results of a full run: a file for each version of a suite, with a line for each played case.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Verdict } from './counts.ts';

/** `lines`: the problems, or the reason for skipping. */
export type CaseResult = Readonly<{ name: string; verdict: Verdict; seconds: number; lines: readonly string[] }>;

/** What `scripts/test --full` asks of a suite. No case starts after `untilMs`, a time of day. */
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
  mkdirSync(dirname(ledger), { recursive: true });
  appendFileSync(ledger, `\n${JSON.stringify(result)}${end}`);
}

/** Returns the results, the oldest first. */
export function readLedger(ledger: string): readonly CaseResult[] {
  const lines = existsSync(ledger) ? readFileSync(ledger, 'utf8').split('\n') : [];
  return lines.filter((line) => line.endsWith(end)).map((line) => JSON.parse(line) as CaseResult);
}
