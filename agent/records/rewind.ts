// Records that a rewind has started, and which WAL the agent has copied aside (preserved) before it. The agent runs as
// root, and uses these records to decide whether to start the server, rewind it or replace its data. So these records
// are in a directory that belongs to root, and survive a reboot. The preserved WAL itself is in tmpdir and belongs to
// the service user.
import { join } from 'node:path';
import { readBoundedText } from '../../lib/host/files/bounded-read.ts';
import { exists, makeDirectory, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import type { AgentCall } from '../invocation.ts';

type RecordLocation = Pick<AgentCall, 'resource' | 'stateFolder'>;

/** The record of preserved WAL and its rewind. LSNs have the form that PostgreSQL prints. */
export type PreservedWalRecord = {
  readonly systemId: string;
  /** The LSN where the preserved WAL ends. */
  readonly end: string;
  /** True after a complete rewind. */
  readonly rewound?: true;
  /** The error of pg_rewind, if the failure is permanent. */
  readonly noRewind?: string;
};

const rootOwner = { uid: 0, gid: 0 };
const maxRecordBytes = 64 * 1024;

/**
 * Returns true for a valid folder name of preserved WAL: a timeline and an LSN, in the form of `buildPreservedWalName`.
 */
export function isPreservedWalName(text: string): boolean {
  return /^\d{1,10}-[0-9A-F]{1,8}_[0-9A-F]{1,8}$/.test(text);
}

function buildRecordFolder({ resource, stateFolder }: RecordLocation): string {
  return join(stateFolder, 'rejoin', encodeURIComponent(resource));
}

const buildStartedRewindPath = (location: RecordLocation): string => join(buildRecordFolder(location), 'rejoin');
const buildPreservedWalRecordPath = (location: RecordLocation, name: string): string =>
  join(buildRecordFolder(location), `${name}.json`);

/**
 * Returns the text of a record; undefined if it is missing. Throws if the record is unreadable, because a decision
 * depends on it.
 */
function readRecordFile(file: string): string | undefined {
  const found = readBoundedText(file, maxRecordBytes);
  if ('problem' in found) throw new Error(`${file} ${found.problem}`);
  return 'text' in found ? found.text : undefined;
}

function writeRecordFile(location: RecordLocation, file: string, text: string): void {
  makeRecordFolder(location);
  replaceFile(file, text, { ...rootOwner, mode: 0o600 });
}

/** Returns the folder name of the preserved WAL if a rewind has started and not finished; undefined otherwise. */
export function readStartedRewind(location: RecordLocation): string | undefined {
  const name = readRecordFile(buildStartedRewindPath(location))?.trim();
  if (name === undefined || isPreservedWalName(name)) return name;
  throw new Error(`${buildStartedRewindPath(location)} does not contain a valid folder name for preserved WAL`);
}

export function writeStartedRewind(location: RecordLocation, name: string): void {
  writeRecordFile(location, buildStartedRewindPath(location), `${name}\n`);
}

export function removeStartedRewind(location: RecordLocation): void {
  deleteFile(buildStartedRewindPath(location));
}

/** Returns the record of preserved WAL; undefined if it is missing or incomplete. */
export function readPreservedWalRecord(location: RecordLocation, name: string): PreservedWalRecord | undefined {
  const found = parseJson(readRecordFile(buildPreservedWalRecordPath(location, name)) ?? '{}') as
    Partial<PreservedWalRecord> | undefined;
  const { systemId, end } = found ?? {};
  return systemId === undefined || end === undefined ? undefined : { ...found, systemId, end };
}

export function writePreservedWalRecord(location: RecordLocation, name: string, record: PreservedWalRecord): void {
  writeRecordFile(location, buildPreservedWalRecordPath(location, name), `${JSON.stringify(record)}\n`);
}

export function removePreservedWalRecord(location: RecordLocation, name: string): void {
  deleteFile(buildPreservedWalRecordPath(location, name));
}

const buildMigratedMarkerPath = (location: RecordLocation): string => join(buildRecordFolder(location), 'adopted');

/**
 * Returns true if the agent has already moved any rewind record of an earlier agent version out of tmpdir. The agent
 * then ignores such records in tmpdir.
 */
export function isLegacyRewindMigrated(location: RecordLocation): boolean {
  return exists(buildMigratedMarkerPath(location));
}

export function markLegacyRewindMigrated(location: RecordLocation): void {
  writeRecordFile(location, buildMigratedMarkerPath(location), '');
}

function makeRecordFolder(location: RecordLocation): void {
  for (const folder of [location.stateFolder, buildRecordFolder(location)])
    makeDirectory(folder, { ...rootOwner, mode: 0o700 });
}
