// A difference between an old server and the region that an application may notice. Each one stops the move until it is
// gone or accepted.
import * as z from 'zod';
import { hashText } from '../../../lib/host/files/transfer.ts';
import type { Message } from '../../../region/messages.ts';

/**
 * `says` has no full stop, and nothing that changes while the difference stays, because the id is derived from it.
 * `remedy` has no full stop at its end.
 */
export const differenceSchema = z.object({ says: z.string(), remedy: z.string() }).readonly();
export type Difference = z.infer<typeof differenceSchema>;

export const differencesSchema = z.array(differenceSchema).readonly();

const maxChars = 1200;

function shorten(text: string): string {
  const printable = text.toWellFormed().replaceAll(/\p{Cc}/gu, '?');
  if (printable.length <= maxChars) return printable;
  return `${printable.slice(0, maxChars - 300)} … ${printable.slice(-300)}`.toWellFormed();
}

export function listDifferenceFindings(differences: readonly Difference[]): Message[] {
  const distinct = new Map(differences.map((one) => [one.says, one]));
  return [...distinct.values()].map(({ says, remedy }) => ({
    code: 'SOURCE_DIFFERS',
    id: `SOURCE_DIFFERS-${hashText(says).slice(0, 8)}`,
    says: shorten(says),
    remedy: shorten(remedy),
  }));
}
