// Defines the result of a command on one WAL file: its exit code and its error message.
import { describeSystemError } from '../../lib/host/system-error.ts';

/** The result of a command. `says`: a message of one line, if there is any. */
export type WalOutcome = { readonly code: number; readonly says?: string };

/** An expected error, whose message is written for an administrator. */
export class ExpectedError extends Error {
  override readonly name = 'Refusal';
}

/** Returns the message of an error in one line. */
export function formatError(error: unknown): string {
  if (error instanceof ExpectedError) return error.message;
  return describeSystemError(error) ?? `internal error: ${(error as Error).message.replaceAll('\n', ' ')}`;
}

/** The directory exists, and is no archive. */
export class MissingMarkError extends ExpectedError {}
