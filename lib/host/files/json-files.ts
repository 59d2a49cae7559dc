// The JSON files of the recorder (cfha-status.service). Only root can write to their directories.
import { readSavedText, replaceFile } from './disk.ts';
import { parseJson } from '../../json.ts';

/** Returns the parsed content; undefined if the file is missing, or is not valid JSON. */
export function readJsonFile(file: string): unknown {
  return parseJson(readSavedText(file));
}

/** Replaces the file if its content differs. Throws if the file cannot be written. */
export function writeJsonIfChanged(file: string, value: unknown, mode = 0o600): void {
  const text = `${JSON.stringify(value)}\n`;
  if (text !== readSavedText(file)) replaceFile(file, text, { uid: 0, gid: 0, mode });
}
