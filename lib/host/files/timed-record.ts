// Reads a status record: a JSON file with a timestamp. A service that runs as root replaces the file every few seconds,
// so that unprivileged programs can read the status (docs/decisions/0025).
import { parseJson } from '../../json.ts';
import { limits } from '../../limits.ts';
import { readBoundedText } from './bounded-read.ts';

/** Why there is no status. `at`: when the file was written (monotonic clock, ms). */
export type RecordProblem = { readonly at: number; readonly problem: string };

/** `format`: the version of the file format. `writer`: the systemd unit that writes the file. */
type RecordSource = { readonly file: string; readonly format: number; readonly writer: string };

/** The age limit of a record. An older record shows that the service that writes the file has stopped or hangs. */
export const maxRecordAgeMs = 20_000;

/**
 * Returns the record; undefined if the file is missing. For an unreadable or outdated record, the result has a
 * `problem`.
 */
export function readTimedRecord(
  { file, format, writer }: RecordSource,
  nowMs: number,
): { readonly at: number } | RecordProblem | undefined {
  const read = readBoundedText(file, limits.statusRecord.max);
  if ('missing' in read) return undefined;
  const record = parseJson('text' in read ? read.text : '') as { at: number; format?: unknown } | null | undefined;
  if (record?.format !== format)
    return {
      at: nowMs,
      problem: `${file} is unreadable, or another version of cfha wrote it: run cfha serve --install`,
    };
  const seconds = Math.round((nowMs - record.at) / 1000);
  return nowMs - record.at <= maxRecordAgeMs
    ? record
    : { at: record.at, problem: `${writer} has written no status for ${String(seconds)} s` };
}
