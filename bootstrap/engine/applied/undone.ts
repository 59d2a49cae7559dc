// Decides which changes of a region a copy of its folder has missed, and would undo. Pure.
import type { ChangeEntry } from '../../../lib/changes/entry.ts';
import { isListKey, type Difference } from '../../../lib/changes/difference.ts';
import type { SecretState } from './secrets.ts';

/** `wanted`: what the run would change. `made`: what the entry has changed; undefined if the record does not tell. */
export type Undone = Readonly<{ entry: ChangeEntry; wanted: Difference; made: Difference | undefined }>;

/** Returns the entries that have applied a file, since the region was last built. */
export function selectApplications(entries: readonly ChangeEntry[]): readonly ChangeEntry[] {
  const all = entries.filter(({ source }) => source !== undefined);
  const start = all.findLastIndex(({ source }) => source?.first !== undefined);
  return all.slice(Math.max(0, start));
}

/**
 * Returns the entries after the last one that a folder has seen. `stamped`: the ids in its stamp. A folder has also
 * seen what was applied from its own place, unless its stamp shows that an older copy has taken that place.
 */
export function listMissed(
  entries: readonly ChangeEntry[],
  folder: string,
  stamped: readonly string[],
): readonly ChangeEntry[] {
  const hasStamp = entries.some(({ id }) => stamped.includes(id));
  const isSeen = ({ id, source }: ChangeEntry): boolean =>
    stamped.includes(id) || (source?.folder === folder && !(hasStamp && source.isStamped));
  return entries.slice(entries.findLastIndex(isSeen) + 1);
}

function findLastMade(
  missed: readonly ChangeEntry[],
  wanted: Difference,
  fits: (made: Difference) => boolean,
): Undone | undefined {
  return missed
    .flatMap((entry) => (entry.differences ?? []).map((made) => ({ entry, wanted, made })))
    .findLast(({ made }) => made.key === wanted.key && fits(made));
}

/** Finds the change that has replaced the wanted value. Any other value is the administrator's own. */
export function findUndoneValue(missed: readonly ChangeEntry[], wanted: Difference): Undone | undefined {
  return findLastMade(
    missed,
    wanted,
    ({ before, after }) => before === wanted.after && (!isListKey(wanted.key) || after === wanted.before),
  );
}

/**
 * The record lacks the values from before its first entry. So only a file that was saved later may differ from that
 * entry.
 */
export function findUndoneStart(
  first: ChangeEntry | undefined,
  wanted: Difference,
  savedMs: number,
): Undone | undefined {
  if (first === undefined || first.source?.first === 'built' || savedMs >= first.beganMs) return undefined;
  return { entry: first, wanted, made: undefined };
}

export type SecretEvidence = Readonly<{
  key: string;
  /** Compared with the nodes. */
  state: SecretState;
  /** Compared with the folder's last run. */
  sinceStamp: SecretState;
  /** When its file was saved; undefined for another source. */
  savedMs: number | undefined;
}>;

/** The record has no former secrets. A secret is outdated if the folder has had it since before the change. */
export function findUndoneSecret(missed: readonly ChangeEntry[], secret: SecretEvidence): Undone | undefined {
  const { key, state, sinceStamp, savedMs = Infinity } = secret;
  const last = findLastMade(missed, { key }, () => true);
  if (last === undefined || state === 'same') return undefined;
  return sinceStamp === 'same' || (state === 'differs' && savedMs < last.entry.beganMs) ? last : undefined;
}

/** A file with this line has seen the change. */
export const formatOriginLine = ({ id }: ChangeEntry): string => `# cfha change ${id}`;
