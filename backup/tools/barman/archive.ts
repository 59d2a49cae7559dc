// Reads WAL from Barman's directories. `barman get-wal` exits with 1 after every error, so only the directories show that a file is missing.
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { describeError } from '../../../lib/jobs/job.ts';
import { parseWalHeader } from '../../../lib/postgres/wal/wal-header.ts';
import { decompress } from '../external/compression.ts';
import { ToolError } from '../external/program.ts';
import { selectWalNames, type ToolArchive } from '../external/wal-check.ts';
import type { Barman } from './catalog.ts';

export function openArchive({ directories, readBytes, server }: Barman): ToolArchive {
  // A file waits in one of these directories until `barman cron` moves it. So wals_directory is always read last.
  const queues = [directories.incoming_wals_directory, directories.streaming_wals_directory];
  return {
    list: async () => {
      const listings: (readonly string[])[] = [];
      for (const folder of [...queues, directories.wals_directory])
        listings.push((await unlessMissing(readdir(folder, { recursive: true }))) ?? []);
      return selectWalNames(listings.flat().map((path) => basename(path)));
    },
    read: async (name) => {
      const archived = join(directories.wals_directory, name.endsWith('.history') ? '' : name.slice(0, 16), name);
      for (const path of [archived, ...queues.map((folder) => join(folder, name)), archived]) {
        const stored = await unlessMissing(readFile(path));
        if (stored === undefined) continue;
        // Barman needs a third of a second to start, so it gets only the files that cfha cannot decompress.
        const bytes = decompress(stored);
        return parseWalHeader(bytes)?.segmentBytes === bytes.length ? bytes : readBytes('get-wal', server, name);
      }
      return undefined;
    },
  };
}

/** Returns undefined if the file or directory does not exist. Throws `ToolError` after any other error. */
async function unlessMissing<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new ToolError(describeError(error));
  }
}
