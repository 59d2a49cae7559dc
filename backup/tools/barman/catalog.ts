// Queries Barman, and lists its backups. The commands have their names of Barman 2, such as list-backup, which later
// versions also accept.
import { join } from 'node:path';
import * as z from 'zod';
import { isMissing, listDirectory, readText } from '../../../lib/host/files/disk.ts';
import { lsnSchema } from '../../wal/archive-contents/backups.ts';
import { catchToolError, describeFailure, ToolError, type ToolProgram } from '../external/program.ts';
import type { BackupTablespace } from '../tool.ts';
import {
  backupListSchema,
  backupSchema,
  parseOutput,
  type Settings,
  type StoredBackup,
  timeSchema,
} from './formats.ts';
import { addManifestSizes, hasManifest } from './manifest.ts';

export type BarmanProgram = ToolProgram & { readonly server: string };
export type Barman = BarmanProgram & { readonly settings: Settings };

/** `backups`: the oldest first. `problems`: a sentence for each complete backup that cannot be described. */
export type Catalog = { readonly backups: readonly StoredBackup[]; readonly problems: readonly string[] };

/** A backup, and the earlier ones that it needs. */
export type Chain = readonly [StoredBackup, ...StoredBackup[]];

/**
 * Returns Barman's answer. Throws `ToolError` if there is none. The exit code decides nothing, because `check` answers
 * and then fails.
 */
export async function query<T>(
  { attempt, warn, server }: BarmanProgram,
  schema: z.ZodType<T>,
  [command, ...words]: readonly [string, ...string[]],
): Promise<T> {
  const result = await attempt('--format=json', command, server, ...words);
  if (result.code !== 0 && result.stdout === '') throw new ToolError(`barman failed: ${describeFailure(result)}`);
  const { answer, errors, warnings } = parseOutput(result.stdout, server, schema);
  for (const warning of warnings) warn(`barman: ${warning}`);
  if (errors.length > 0) throw new ToolError(`barman ${command} failed: ${errors.join('; ').replaceAll('\n', ' ')}`);
  if (answer === undefined) throw new ToolError(`barman ${command} ${server} printed an unknown format`);
  return answer;
}

/** Barman leaves out a backup without backup.info, and calls one EMPTY whose file has no status (infofile.py). */
const recordedStates = ['STARTED', 'WAITING_FOR_WALS', 'DONE', 'SYNCING', 'FAILED'];

/** `known`: backups that need not be described again. */
export async function readCatalog(barman: Barman, known: readonly StoredBackup[]): Promise<Catalog> {
  const base = barman.settings.basebackups_directory;
  const folders = listDirectory(base);
  const listed = await query(barman, backupListSchema, ['list-backup']);
  const backups: StoredBackup[] = [];
  const problems = folders
    .filter((id) => !listed.some(({ backup_id, status }) => backup_id === id && recordedStates.includes(status)))
    .filter((id) => hasManifest(join(base, id, 'data')))
    .map(
      (id) =>
        `the backup ${id} is damaged: ${join(base, id)} has its data, but its backup.info is missing or has no status`,
    );
  for (const { backup_id: id, status } of listed) {
    if (status !== 'DONE') {
      barman.warn(`cfha does not use the backup ${id}, because its status in Barman is ${status}`);
      continue;
    }
    const backup = known.find((one) => one.id === id) ?? (await catchToolError(describeBackup(barman, id)));
    if (backup instanceof ToolError) problems.push(`the backup ${id} is damaged: ${backup.message}`);
    else backups.push(backup);
  }
  for (const problem of problems) barman.warn(problem);
  return { backups: selectCurrentCluster(backups), problems };
}

/**
 * An ID is a local time, so only `endedMs` orders the backups. Barman prints the system identifier only in late
 * versions.
 */
export function selectCurrentCluster(backups: readonly StoredBackup[]): readonly StoredBackup[] {
  const sorted = backups.toSorted((a, b) => a.endedMs - b.endedMs);
  const newest = sorted.at(-1);
  return sorted.filter(
    ({ majorVersion, systemId }) =>
      majorVersion === newest?.majorVersion && (systemId ?? newest.systemId) === (newest.systemId ?? systemId),
  );
}

const tablespacePattern = /\('([^'\\]*)', (\d+), '([^'\\]*)'\)/g;

/**
 * A name that Python has escaped is refused, because Barman restores a tablespace without a mapping into its original
 * location.
 */
const tablespacesSchema = z
  .string()
  .refine((text) => /^\[[, ]*\]$/.test(text.replaceAll(tablespacePattern, '')))
  .transform((text) =>
    [...text.matchAll(tablespacePattern)].map(([, name = '', oid = '', location = '']) => ({ name, oid, location })),
  );

const infoSchema = z.object({
  parent_backup_id: z.string().optional(),
  timeline: z.coerce.number(),
  begin_xlog: lsnSchema,
  end_xlog: lsnSchema,
  end_time: timeSchema,
  size: z.coerce.number(),
  cluster_size: z.coerce.number().default(0),
  tablespaces: tablespacesSchema.default([]),
  version: z.coerce.number(),
  systemid: z.string().optional(),
});

/**
 * Reads backup.info, because `barman show-backup` also reads the history files of all later timelines, and fails if one
 * is damaged. The file has lines NAME=VALUE, with values as Python prints them (barman/infofile.py). Returns undefined
 * unless the text describes a backup.
 */
export function parseInfoFile(id: string, text: string): StoredBackup | undefined {
  const fields = text.matchAll(/^(\w+)=(?!None$)(.*)$/gm).map(([, name = '', value]) => [name, value] as const);
  const { data: info } = infoSchema.safeParse(Object.fromEntries(fields));
  if (info === undefined) return undefined;
  return {
    id,
    parent: info.parent_backup_id,
    basis: info.parent_backup_id,
    timeline: info.timeline,
    start: info.begin_xlog,
    end: info.end_xlog,
    endedMs: info.end_time + 1,
    bytes: Math.max(info.size, info.cluster_size),
    tablespaces: info.tablespaces,
    majorVersion: Math.floor(info.version / 10_000),
    systemId: info.systemid,
  };
}

/** Only Barman's own failure on a history file is passed over. After any other, `barman recover` may fail too. */
async function readDescription(barman: Barman, id: string): Promise<StoredBackup> {
  const shown = await catchToolError(query(barman, backupSchema, ['show-backup', id]));
  if (!(shown instanceof ToolError)) return shown;
  const base = barman.settings.basebackups_directory;
  // Late versions keep the file in the directory meta.
  const text = readText(join(base, '../meta', `${id}-backup.info`)) ?? readText(join(base, id, 'backup.info')) ?? '';
  const recorded = /BadHistoryFileContents|codec can't decode/.test(shown.message)
    ? parseInfoFile(id, text)
    : undefined;
  if (recorded === undefined) throw shown;
  return recorded;
}

async function describeBackup(barman: Barman, id: string): Promise<StoredBackup> {
  const backup = await readDescription(barman, id);
  if (!isCompressed(barman, backup)) return backup;
  // Before version 3.11, Barman records only the compressed size.
  return { ...backup, bytes: Math.max(backup.bytes, await addManifestSizes(locateData(barman, backup))) };
}

/** Barman records no size of a tablespace. The sum over a chain is an upper limit. */
export async function measureTablespaces(barman: Barman, chain: Chain): Promise<readonly BackupTablespace[]> {
  const measured: BackupTablespace[] = [];
  for (const { oid, location } of chain[0].tablespaces) {
    const sizes = await Promise.all(chain.map((one) => addManifestSizes(locateData(barman, one), `pg_tblspc/${oid}/`)));
    measured.push({
      oid,
      location,
      bytes: Math.min(
        chain[0].bytes,
        sizes.reduce((sum, bytes) => sum + bytes),
      ),
    });
  }
  return measured;
}

export const locateData = ({ settings }: Barman, { id }: StoredBackup): string =>
  join(settings.basebackups_directory, id, 'data');

/** With `backup_compression`, the backup's directory has tar files instead of the files of a data directory. */
export const isCompressed = (barman: Barman, backup: StoredBackup): boolean =>
  ['', '.gz', '.lz4', '.zst'].some((suffix) => !isMissing(join(locateData(barman, backup), `base.tar${suffix}`)));
