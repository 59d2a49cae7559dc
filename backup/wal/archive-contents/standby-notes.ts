// Reads and writes the note files that standbys leave in a WAL archive. On each run of `cfha wal prune`, a standby
// writes the LSN from which it would need WAL after a restart. If a standby is disconnected and has no replication
// slot, the primary can get that LSN only from the note.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeFile } from '../../../lib/host/files/tree.ts';
import { parseJson } from '../../../lib/json.ts';
import { formatLsn, parseLsn, type Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { nodeFileSystem, readSmallText, replaceTextFile } from '../disk.ts';

/**
 * `from`: the LSN from which the standby would need WAL after a restart. `at`: when the note was written, in ms since 1970.
 */
export type StandbyNote = { readonly node: string; readonly from: Lsn; readonly at: number };

const buildNoteName = (node: string): string => `cfha-standby.${node}.json`;
const noteNamePattern = /^cfha-standby\.([A-Za-z0-9_.-]+)\.json$/;

export function writeNoteFile(directory: string, { node, from, at }: StandbyNote): void {
  const text = JSON.stringify({ from: formatLsn(from), at: new Date(at).toISOString() });
  replaceTextFile(nodeFileSystem, join(directory, buildNoteName(node)), `${text}\n`);
}

/** Removes the note that a node wrote as a standby. The caller is that node, which has since become the primary. */
export function removeNoteFile(directory: string, node: string): void {
  removeFile(join(directory, buildNoteName(node)));
}

/**
 * Returns the notes of all standbys. A damaged note is left out, and the next `cfha wal prune` on that node replaces
 * it.
 */
export function readStandbyNotes(directory: string): readonly StandbyNote[] {
  return readdirSync(directory).flatMap((name) => {
    const node = noteNamePattern.exec(name)?.[1];
    return node === undefined ? [] : parseNote(node, readSmallText(nodeFileSystem, join(directory, name)));
  });
}

function parseNote(node: string, text: string): readonly StandbyNote[] {
  const { from, at } = (parseJson(text) ?? {}) as { from?: unknown; at?: unknown };
  const lsn = typeof from === 'string' ? parseLsn(from) : undefined;
  const time = typeof at === 'string' ? Date.parse(at) : NaN;
  return lsn === undefined || Number.isNaN(time) ? [] : [{ node, from: lsn, at: time }];
}
