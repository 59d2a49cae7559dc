// Finds overwritten page headers. The checksum scan in pages.ts can miss them, because pg_basebackup skips a page that
// looks new or has an LSN after the backup's start. https://www.postgresql.org/docs/current/storage-page-layout.html
import { readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { readByteRange, withRegularFile } from '../../../lib/host/files/bounded-read.ts';
import { isMissing } from '../../../lib/host/files/disk.ts';
import { describeError, type Job } from '../../../lib/jobs/job.ts';
import { queryServer } from '../../../lib/jobs/server.ts';
import { readText, requireRow } from '../../../lib/postgres/client/row.ts';
import { readStorage } from '../../../lib/postgres/data/layout.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { describeDamagedFiles, type ScanResult } from './pages.ts';

const pageBytes = 8192;
const chunkBytes = 512 * pageBytes;
/**
 * Matches the files to scan. Free space maps are omitted: PostgreSQL writes them without WAL, and repairs them itself.
 */
const relationFilePattern = /^(\d+)(_vm)?(\.\d+)?$/;

const walEndSql = `select (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
 else pg_current_wal_insert_lsn() end - '0/0')::text as bytes`;

const queryWalEnd = async (data: string): Promise<Lsn> =>
  BigInt(readText(requireRow((await queryServer(data, walEndSql))[0]), 'bytes'));

/** Returns true if a page is all zeros, or is initialised and has an LSN up to `walEnd`. */
function hasPlausibleHeader(page: Buffer, walEnd: Lsn): boolean {
  const isNew = page.readUInt16LE(14) === 0;
  const lsn = (BigInt(page.readUInt32LE(0)) << 32n) + BigInt(page.readUInt32LE(4));
  return isNew ? page.every((byte) => byte === 0) : lsn <= walEnd;
}

/**
 * This server's directory in a tablespace. After an upgrade, the tablespace can also have that of the former version.
 */
const versionDirectorySql = `select format('PG_%s_%s', current_setting('server_version_num')::int / 10000, catalog_version_no) as name
 from pg_control_system()`;

type HeaderScan = {
  readonly data: string;
  readonly chunk: Buffer;
  readonly pace: (bytes: number) => Promise<void>;
  walEnd: Lsn;
};

export async function scanPageHeaders(job: Job, rateMb: number): Promise<ScanResult> {
  const { data } = job.settings;
  const version = readText(requireRow((await queryServer(data, versionDirectorySql))[0]), 'name');
  const scan = {
    data,
    chunk: Buffer.alloc(chunkBytes),
    pace: createPacer(job, rateMb),
    walEnd: await queryWalEnd(data),
  };
  const damaged: string[] = [];
  const failures: string[] = [];
  const roots = ['base', ...readStorage(data).tablespaces.map(({ oid }) => join('pg_tblspc', oid, version))];
  // A path that has vanished belonged to a relation or a database that was dropped.
  const tolerate = (path: string, error: unknown): [] => {
    job.signal.throwIfAborted();
    if ((error as NodeJS.ErrnoException).code === 'EIO') damaged.push(path);
    else if (!isMissing(join(data, path))) failures.push(`${path}: ${describeError(error)}`);
    return [];
  };
  const list = (directory: string): readonly string[] => {
    try {
      return readdirSync(join(data, directory));
    } catch (error) {
      return tolerate(directory, error);
    }
  };
  const databases = roots.flatMap((root) => list(root).flatMap((name) => (/^\d+$/.test(name) ? join(root, name) : [])));
  for (const directory of ['global', ...databases])
    for (const file of selectRelationFiles(list(directory)).map((name) => join(directory, name)))
      if ((await hasDamagedHeader(scan, file).catch((error: unknown) => tolerate(file, error))) === true)
        damaged.push(file);
  return { damage: await describeDamagedFiles(data, damaged), skipped: [], failures: failures.slice(0, 5) };
}

/** Omits unlogged relations, which have an init fork. The pages of such relations have no real LSN. */
function selectRelationFiles(names: readonly string[]): readonly string[] {
  const all = new Set(names);
  return names.filter((name) => {
    const filenode = relationFilePattern.exec(name)?.[1];
    return filenode !== undefined && !all.has(`${filenode}_init`);
  });
}

async function hasDamagedHeader(scan: HeaderScan, file: string): Promise<boolean> {
  const path = join(scan.data, file);
  for (let from = 0, bytes = chunkBytes; bytes === chunkBytes; from += chunkBytes) {
    bytes = withRegularFile(path, (handle) => readSync(handle, scan.chunk, 0, chunkBytes, from));
    // An incomplete last page is no damage: the server is extending the file.
    for (let at = 0; at + pageBytes <= bytes; at += pageBytes) {
      const page = scan.chunk.subarray(at, at + pageBytes);
      if (!hasPlausibleHeader(page, scan.walEnd) && (await isStillImplausible(scan, path, from + at))) return true;
    }
    await scan.pace(bytes);
  }
  return false;
}

/**
 * PostgreSQL may have written a page while it was read, or after `walEnd` was queried. So read the page and the end of
 * WAL again.
 */
async function isStillImplausible(scan: HeaderScan, path: string, from: number): Promise<boolean> {
  const page = readByteRange(path, { from, to: from + pageBytes });
  scan.walEnd = await queryWalEnd(scan.data);
  return page !== undefined && !hasPlausibleHeader(page, scan.walEnd);
}

const paceIntervalMs = 20;
const progressIntervalMs = 30_000;

/** Returns a function to call after each read, which limits the rate, prints the progress, and throws after Ctrl-C. */
function createPacer({ signal, progress }: Job, rateMb: number): HeaderScan['pace'] {
  let totalBytes = 0;
  let owedMs = 0;
  let pausedMs = monotonicMs();
  let printedMs = monotonicMs();
  return async (bytes) => {
    totalBytes += bytes;
    owedMs += (1000 * bytes) / (rateMb * 1024 ** 2);
    // A pause after each of many small files would take longer than reading them.
    const spentMs = monotonicMs() - pausedMs;
    if (Math.max(owedMs, spentMs) < paceIntervalMs) return;
    await sleep(Math.max(0, owedMs - spentMs), undefined, { signal });
    owedMs = 0;
    pausedMs = monotonicMs();
    if (pausedMs - printedMs < progressIntervalMs) return;
    printedMs = pausedMs;
    progress(`  ${formatSize(totalBytes)}`);
  };
}
