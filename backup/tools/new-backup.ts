// Takes a backup with pg_basebackup into cfha's own archive (stored-backup.ts). The backup's directory is renamed to
// the backup's ID only when the backup is complete, verified and flushed with fsync.
import { lstatSync, readdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readTail } from '../../lib/host/files/bounded-read.ts';
import { isMissing, renameFile, syncDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { locateProgram, maxStallHours, runProgram } from '../../lib/jobs/programs.ts';
import { listConnectionOptions, queryServer, withSession } from '../../lib/jobs/server.ts';
import { parseJson } from '../../lib/json.ts';
import { readBoolean, readCount, readText, requireRow } from '../../lib/postgres/client/row.ts';
import type { Row } from '../../lib/postgres/client/session.ts';
import { baseBackupOptions, formatTablespaceMapping } from '../../lib/postgres/data/base-backup.ts';
import { isNoPauseSql } from '../../lib/postgres/summarizer/pause-line.ts';
import { formatSize } from '../../lib/units/size.ts';
import { requireSameSystemId } from '../wal/archive-changes.ts';
import { formatBackupDescription, buildBackupsPath, lsnSchema, type Backup } from '../wal/archive-contents/backups.ts';
import { expectFreeSpace, removeTree, withWorkDirectory, writePrivateFile } from '../work-directory.ts';
import { buildBackupDataPath, serverRecordName, verifyArgv, type ServerRecord } from './stored-backup.ts';
import type { BackupOrder } from './tool.ts';

/**
 * Returns the directory in the archive into which this node writes a backup until the backup is complete. Each node has
 * its own such directory, and empties it before the next backup.
 */
export const buildUnfinishedPath = (archive: string): string =>
  join(buildBackupsPath(archive), `unfinished-${hostname()}`);

const serverFactsSql = `select (select sum(pg_database_size(oid)) from pg_database)::float8 as bytes,
 (select system_identifier::text from pg_control_system()) as system_id`;

// A tablespace that is a directory in pg_tblspc (allow_in_place_tablespaces) is copied with the data directory.
const tablespacesSql = `select oid::text, pg_tablespace_location(oid) as location, coalesce(pg_tablespace_size(oid), 0)::float8 as bytes
 from pg_tablespace where pg_tablespace_location(oid) not in ('', 'pg_tblspc/' || oid)`;

const settingsSql = `select lower(name) as name, setting from pg_file_settings where name is not null and ${isNoPauseSql} order by seqno`;

type Source = { readonly bytes: number; readonly record: ServerRecord };

function querySource({ settings: { data } }: Job, archive: string, loss: string | undefined): Promise<Source> {
  // The server adds up the sizes of all files.
  return withSession({ data, timeoutMs: maxStallHours * 3_600_000 }, async (session) => {
    const facts = requireRow((await session.query(serverFactsSql))[0]);
    requireSameSystemId(archive, readText(facts, 'system_id'));
    const settings = (await session.query(settingsSql)).map(
      (row) => [readText(row, 'name'), readText(row, 'setting')] as const,
    );
    const record = {
      tablespaces: (await session.query(tablespacesSql)).map(readTablespace),
      settings: Object.fromEntries(settings),
      loss,
    };
    return { bytes: readCount(facts, 'bytes'), record };
  });
}

function readTablespace(row: Row): ServerRecord['tablespaces'][number] {
  const oid = readText(row, 'oid');
  const location = readText(row, 'location');
  if (!location.startsWith('/'))
    throw new OperationalError(
      `the link pg_tblspc/${oid} leads to the relative path ${location}, which pg_basebackup cannot copy. Make that link absolute`,
    );
  return { oid, location: resolve(location), bytes: readCount(row, 'bytes') };
}

/** Returns true if the server keeps the WAL summaries that an incremental backup needs. */
export async function isSummarizing({ settings: { data } }: Job): Promise<boolean> {
  const [row] = await queryServer(
    data,
    "select coalesce(current_setting('summarize_wal', true) = 'on', false) as summarizes",
  );
  return readBoolean(requireRow(row), 'summarizes');
}

export async function describeNewBackup(job: Job, archive: string, { parent, loss }: BackupOrder): Promise<string> {
  const source = await querySource(job, archive, loss);
  const kind = parent !== undefined ? `an incremental backup, based on ${parent.id},` : 'a full backup';
  return `take ${kind} of ${job.settings.data} (${formatSize(source.bytes)}) into ${buildBackupsPath(archive)}`;
}

/** Takes an incremental backup on top of `full` if that is possible, and otherwise a full backup. */
export async function storeNewBackup(job: Job, archive: string, { parent: full, loss }: BackupOrder): Promise<void> {
  const source = await querySource(job, archive, loss);
  if (full !== undefined)
    try {
      return await runPgBasebackup(job, archive, { ...source, parent: full.id });
    } catch (error) {
      // An incremental backup needs the WAL summaries since the full backup. A server may lack them after a failover,
      // or after it was rebuilt from a base backup.
      job.signal.throwIfAborted();
      job.progress(`taking a full backup, because an incremental one is impossible: ${describeError(error)}`);
    }
  await runPgBasebackup(job, archive, { ...source, parent: undefined });
}

function runPgBasebackup(
  job: Job,
  archive: string,
  { parent, bytes, record }: Source & Pick<Backup, 'parent'>,
): Promise<void> {
  const id = new Date(timeOfDayMs()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return withWorkDirectory(buildUnfinishedPath(archive), async (work) => {
    const data = join(work, 'data');
    expectFreeSpace([{ directory: archive, bytes }]); // if all tables were rewritten, an incremental backup is as large as a full one
    await runProgram(job, [
      locateProgram(job, 'pg_basebackup'),
      ...listConnectionOptions(job.settings.data),
      `--pgdata=${data}`,
      ...baseBackupOptions.archive(id),
      ...record.tablespaces.map(({ oid, location }) => formatTablespaceMapping(location, join(work, oid))),
      ...(parent === undefined ? [] : [`--incremental=${buildBackupDataPath(archive, parent)}/backup_manifest`]),
    ]);
    const backup = { id, parent, bytes, endedMs: timeOfDayMs(), ...readBackupEnd(data) };
    const tablespaces = await moveTablespacesIn(work, record);
    await runProgram(job, verifyArgv(job, data));
    writePrivateFile(join(work, serverRecordName), `${JSON.stringify({ ...record, tablespaces })}\n`);
    writePrivateFile(join(work, 'backup.json'), formatBackupDescription(backup));
    renameFile(work, join(buildBackupsPath(archive), id));
    syncDirectory(buildBackupsPath(archive));
  });
}

/**
 * Replaces the links in the backup's pg_tblspc by the copied directories, and returns the tablespaces that the backup
 * has. The link of a tablespace that was created during the backup leads to the live directory. That link is only
 * removed, because the WAL creates it again.
 */
async function moveTablespacesIn(work: string, { tablespaces }: ServerRecord): Promise<ServerRecord['tablespaces']> {
  const links = join(work, 'data/pg_tblspc');
  for (const name of readdirSync(links))
    if (lstatSync(join(links, name)).isSymbolicLink()) await removeTree(join(links, name));
  const copied = tablespaces.filter(({ oid }) => !isMissing(join(work, oid)));
  for (const { oid } of copied) renameFile(join(work, oid), join(links, oid));
  syncDirectory(links);
  return copied;
}

const walRangesSchema = z.array(z.object({ Timeline: z.number(), 'End-LSN': lsnSchema }));

/**
 * Returns the timeline and the LSN at which a backup ends. Only the tail of backup_manifest is read, because the WAL
 * ranges come after the long list of files. https://www.postgresql.org/docs/current/backup-manifest-wal-ranges.html
 */
export function readBackupEnd(data: string): Pick<Backup, 'timeline' | 'end'> {
  const [, text] = /"WAL-Ranges": (\[[^\]]*\])/.exec(readTail(join(data, 'backup_manifest'), 65_536) ?? '') ?? [];
  const last = walRangesSchema
    .safeParse(parseJson(text))
    .data?.toSorted((a, b) => a.Timeline - b.Timeline)
    .at(-1);
  if (last === undefined) throw new OperationalError(`${data}/backup_manifest has no valid WAL-Ranges`);
  return { timeline: last.Timeline, end: last['End-LSN'] };
}
