// Reads a JSON file of settings that `cfha bootstrap` has written. A damaged file must not switch its feature off
// silently.
import type * as z from 'zod';
import { parseJson } from '../../json.ts';
import { OperationalError } from '../processes/exec.ts';
import { isMissing } from './disk.ts';
import { readExactFile } from './transfer.ts';

/**
 * Returns the settings; undefined if the file is missing. Throws `OperationalError`, which quotes no value, if the file
 * is unusable.
 */
export function readJsonSettings<T>(file: string, schema: z.ZodType<T>): T | undefined {
  if (isMissing(file)) return undefined;
  const read = readExactFile(file);
  if ('problem' in read) throw new OperationalError(`${file} ${read.problem}`);
  const value = parseJson(read.text);
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const cause = value === undefined ? 'it is not valid JSON' : describeFirstIssue(result.error);
  throw new OperationalError(`${file} is damaged (${cause}). Run cfha apply to write it again`);
}

function describeFirstIssue({ issues: [issue] }: z.ZodError): string {
  return [issue?.path.join('.'), issue?.message].filter(Boolean).join(': ');
}
