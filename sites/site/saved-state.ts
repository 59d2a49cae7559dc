// The file in which a site saves its state across a reboot: the site's epochs (`SiteState`) and the number of failed
// checks.
import { statSync } from 'node:fs';
import { readText } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import * as z from 'zod';
import { parseJson } from '../../lib/json.ts';
import { stateFile, wakeFile } from '../paths.ts';
import type { SiteState } from '../rules/facts.ts';
import { writePublicFile } from './public-file.ts';

const nonNegativeIntegerSchema = z.number().int().min(0);
/**
 * The key of `requested` in the state file. The key differs from the field's name because older releases of cfha read
 * this key.
 */
const requestedEpochKey = 'begun';
const stateFileSchema = z.object({
  epoch: nonNegativeIntegerSchema,
  [requestedEpochKey]: nonNegativeIntegerSchema,
  followed: nonNegativeIntegerSchema,
  failures: nonNegativeIntegerSchema,
});

/**
 * Reads a site's saved state. Throws `OperationalError` if the file is damaged: without the file, a former primary
 * could wrongly act as the current one.
 */
export function readState(file = stateFile): SiteState {
  const text = readText(file);
  if (text === undefined) return { epoch: 0, requested: 0, followed: 0, failures: 0 };
  const read = stateFileSchema.safeParse(parseJson(text));
  if (read.success) {
    const { [requestedEpochKey]: requested, ...state } = read.data;
    return { ...state, requested };
  }
  throw new OperationalError(
    `${file} is damaged, so the epoch of this site is unknown: restore the file. If this site is a standby, remove the file instead`,
  );
}

const readModifiedMs = (file: string): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** Returns when the state was last saved: the file's modification time, in ms. */
export const readStateChangedMs = (): number => readModifiedMs(stateFile);
/**
 * Returns when a command last asked `cfha sites watch` for an immediate check: the modification time of `wakeFile`, in
 * ms.
 */
export const readWakeRequestedMs = (): number => readModifiedMs(wakeFile);

/**
 * Makes the service `cfha sites watch` check both sites at once. Jobs call this function when they finish, because the
 * site may now be a primary that must open its port to clients.
 */
export function wakeWatch(): void {
  writePublicFile(wakeFile, '');
}

export function saveState(change: Partial<SiteState>, file = stateFile): SiteState {
  const state = { ...readState(file), ...change };
  const { epoch, requested, followed, failures } = state;
  writePublicFile(file, `${JSON.stringify({ epoch, [requestedEpochKey]: requested, followed, failures })}\n`);
  return state;
}
