// Parses the code and the text of a failed operation's exit reason. Pacemaker stores only the first 127 bytes of an
// exit reason.
import { maxExitReasonBytes, reasons, translateCode, truncationMark } from '../../agent/reasons.ts';

type ReasonCode = keyof typeof reasons;

export type ExitReason = { readonly code: ReasonCode | undefined; readonly words: string };

function findCode(name: string): ReasonCode | undefined {
  return Object.keys(reasons).find((code): code is ReasonCode => code === translateCode(name));
}

/** Parses `[CODE] text`. The reason of another agent has no code. */
export function parseExitReason(text: string): ExitReason {
  const [, name = '', words = text] = /^\[([A-Z_]+)\] ([^]*)$/.exec(text) ?? [];
  return { code: findCode(name), words: markTruncation(words, text) };
}

function markTruncation(words: string, whole: string): string {
  return Buffer.byteLength(whole) === maxExitReasonBytes && !whole.endsWith(truncationMark) ? `${words}…` : words;
}
