// Reads and adds WAL in Barman's directories. `barman get-wal` exits with 1 after every error, so only the directories
// show that a file is missing.
import { readdir, type FileHandle } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { copyFile, isMissing, renameFile } from '../../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../../lib/host/identity.ts';
import { describeError } from '../../../lib/jobs/job.ts';
import { parseWalHeader } from '../../../lib/postgres/wal/wal-header.ts';
import type { ContentReader, ToolArchive } from '../external/archive.ts';
import { readDecompressed, withContent, type Content } from '../external/compression.ts';
import { openToolFile, ToolError } from '../external/program.ts';
import { damagedSuffix, type NewWalFile } from '../tool.ts';
import type { Barman } from './catalog.ts';

export const openArchive = (getBarman: () => Promise<Barman>): ToolArchive => ({
  list: async () => listFiles(await getBarman()),
  read: async (name, take) => readWalFile(await getBarman(), name, take),
});

/**
 * Delivers a file as archive_command does. Barman passes over a name that begins with a dot, and refuses a file that it
 * has already.
 */
export function storeWalFile({ settings }: Barman, { name, path, isDamaged }: NewWalFile): void {
  const { incoming_wals_directory: incoming, wals_directory: wals } = settings;
  const part = join(incoming, `.${name}.${hostname()}`);
  copyFile(path, part, getOwnIdentity());
  if (isDamaged && !isMissing(join(wals, name))) renameFile(join(wals, name), join(wals, `.${name}${damagedSuffix}`));
  renameFile(part, join(incoming, name));
}

/** A file waits in one of these directories until `barman cron` moves it. So wals_directory is always read last. */
const listQueues = ({ settings }: Barman) => [settings.incoming_wals_directory, settings.streaming_wals_directory];

async function listFiles(barman: Barman): Promise<readonly string[]> {
  const listings: (readonly string[])[] = [];
  for (const folder of [...listQueues(barman), barman.settings.wals_directory])
    listings.push((await unlessMissing(readdir(folder, { recursive: true }))) ?? []);
  return listings.flat().map((path) => basename(path));
}

/** Barman needs a third of a second to start, so it gets only the files that cfha cannot decompress. */
async function readWalFile<T>(barman: Barman, name: string, take: ContentReader<T>): Promise<T | undefined> {
  await using file = await openWalFile(barman, name);
  if (file === undefined) return undefined;
  const start = await readStart(file);
  if (name.endsWith('.history') && /^\s*\d+\t/.test(start.toString())) return await take(readDecompressed(file));
  const header = parseWalHeader(start);
  if (header !== undefined) return await take(requireSize(readDecompressed(file), header.segmentBytes));

  return await barman.withOutput(['get-wal', barman.server, name], (path) => withContent(path, take));
}

async function openWalFile(barman: Barman, name: string): Promise<FileHandle | undefined> {
  const archived = join(barman.settings.wals_directory, name.endsWith('.history') ? '' : name.slice(0, 16), name);
  for (const path of [archived, ...listQueues(barman).map((folder) => join(folder, name)), archived]) {
    const file = await unlessMissing(openToolFile(path));
    if (file !== undefined) return file;
  }
  return undefined;
}

async function readStart(file: FileHandle): Promise<Buffer> {
  for await (const chunk of readDecompressed(file)) return chunk;
  return Buffer.alloc(0);
}

async function* requireSize(content: Content, segmentBytes: number): Content {
  let bytes = 0;
  for await (const chunk of content) {
    bytes += chunk.length;
    yield chunk;
  }
  if (bytes !== segmentBytes) throw new ToolError(`the file is damaged (${bytes} of ${segmentBytes} bytes)`);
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
