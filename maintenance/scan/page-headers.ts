// Finds overwritten page headers. The checksum scan in pages.ts can miss them, because pg_basebackup skips a page that looks new or has an
// LSN after the backup's start. https://www.postgresql.org/docs/current/storage-page-layout.html
import { createReadStream, globSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import { isMissing } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { queryServer } from '../../lib/jobs/server.ts';
import { readText, requireRow } from '../../lib/postgres/client/row.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { describeDamagedFiles, type ScanResult } from './pages.ts';

const pageBytes = 8192;
const chunkBytes = 512 * pageBytes;
/** Matches the files to scan. Free space maps are omitted: PostgreSQL writes them without WAL, and repairs them itself. */
const relationFilePattern = /\/\d+(_vm)?(\.\d+)?$/;

const walEndSql = `select (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
 else pg_current_wal_insert_lsn() end - '0/0')::text as bytes`;

const queryWalEnd = async (data: string): Promise<Lsn> =>
  BigInt(readText(requireRow((await queryServer(data, walEndSql))[0]), 'bytes'));

/** Returns true if a page is incomplete, is all zeros, or is initialised and has an LSN up to `walEnd`. */
export function hasPlausibleHeader(page: Buffer, walEnd: Lsn): boolean {
  if (page.length < pageBytes) return true; // the server is extending the file
  const isNew = page.readUInt16LE(14) === 0;
  const lsn = (BigInt(page.readUInt32LE(0)) << 32n) + BigInt(page.readUInt32LE(4));
  return isNew ? page.every((byte) => byte === 0) : lsn <= walEnd;
}

export async function scanPageHeaders(job: Job, rateMb: number): Promise<ScanResult> {
  const { data } = job.settings;
  const files = globSync(['global/*', 'base/*/*', 'pg_tblspc/*/*/*/*'], { cwd: data });
  const damaged: string[] = [];
  let walEnd = await queryWalEnd(data);
  for (const file of files.filter((one) => relationFilePattern.test(one)))
    for await (const { page, from } of readPages(job, join(data, file), rateMb)) {
      if (hasPlausibleHeader(page, walEnd)) continue;
      // PostgreSQL may have written the page while it was read, or after `walEnd` was queried. So read the page and the end of WAL again.
      const again = readByteRange(join(data, file), { from, to: from + pageBytes }) ?? Buffer.alloc(0);
      walEnd = await queryWalEnd(data);
      if (hasPlausibleHeader(again, walEnd)) continue;
      damaged.push(file);
      break;
    }
  return { damage: await describeDamagedFiles(data, damaged), skipped: [] };
}

/** Yields the pages of a file with their offsets. Stops without an error if PostgreSQL has dropped the relation. */
async function* readPages(
  { signal }: Job,
  file: string,
  rateMb: number,
): AsyncGenerator<{ page: Buffer; from: number }> {
  let from = 0;
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: chunkBytes, signal }) as AsyncIterable<Buffer>) {
      for (let at = 0; at < chunk.length; at += pageBytes)
        yield { page: chunk.subarray(at, at + pageBytes), from: from + at };
      from += chunk.length;
      await sleep((1000 * chunk.length) / (rateMb * 1024 ** 2));
    }
  } catch (error) {
    if (!isMissing(file)) throw error;
  }
}
