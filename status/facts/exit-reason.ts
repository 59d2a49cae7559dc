// Parses the code and the text of a failed operation's exit reason. Pacemaker stores only the first 127 bytes of an
// exit reason.
import { maxExitReasonBytes, reasons, truncationMark } from '../../agent/reasons.ts';

type ReasonCode = keyof typeof reasons;

export type ExitReason = { readonly code: ReasonCode | undefined; readonly words: string };

function findCode(name: string | undefined): ReasonCode | undefined {
  return Object.keys(reasons).find((code): code is ReasonCode => code === name);
}

/**
 * Returns the code that begins with these letters, if exactly one code does. Versions of cfpgsql up to 0.1 put the code
 * at the end of the exit reason. Pacemaker truncates a long exit reason, so only the first letters of such a code may
 * remain.
 */
function findCodeByPrefix(letters: string): ReasonCode | undefined {
  const [only, ...more] = Object.keys(reasons).filter((code): code is ReasonCode => code.startsWith(letters));
  return more.length === 0 ? only : undefined;
}

/** Parses `[CODE] text`, and the format `text [CODE]` of cfpgsql up to version 0.1. */
export function parseExitReason(text: string): ExitReason {
  const [, first, after = ''] = /^\[([A-Z_]+)\] ([^]*)$/.exec(text) ?? [];
  if (first !== undefined) return { code: findCode(first), words: markTruncation(after, text) };
  return parseLegacyExitReason(text) ?? { code: undefined, words: markTruncation(text, text) };
}

function parseLegacyExitReason(text: string): ExitReason | undefined {
  const [, words, last, whole] = /^([^]*?) \[([A-Z_]+)(\]?)$/.exec(text) ?? [];
  if (words === undefined || last === undefined) return undefined;
  return { code: whole === ']' ? findCode(last) : findCodeByPrefix(last), words };
}

function markTruncation(words: string, whole: string): string {
  return Buffer.byteLength(whole) === maxExitReasonBytes && !whole.endsWith(truncationMark) ? `${words}…` : words;
}
