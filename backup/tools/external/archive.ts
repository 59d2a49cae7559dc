// Gives access to the WAL in the archive of pgBackRest or Barman. No PostgreSQL server is queried, because none may be
// running.
import { stat } from 'node:fs/promises';
import { isSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../../../lib/postgres/wal/wal-names.ts';
import { removeTree, writeScratchFile } from '../../work-directory.ts';
import type { BackupTool } from '../tool.ts';
import type { Content } from './compression.ts';
import { catchToolError, ToolError } from './program.ts';

/** Takes the content of a file. After a damaged copy, it may be called again with another one. */
export type ContentReader<T> = (content: Content) => Promise<T>;

export type ToolArchive = {
  /** Returns the names of the archived files. */
  readonly list: () => Promise<readonly string[]>;
  /**
   * Returns the result of `take`. If the archive lacks the file, returns undefined. Throws `ToolError` if the file
   * cannot be read.
   */
  readonly read: <T>(name: string, take: ContentReader<T>) => Promise<T | undefined>;
};

export type WalAccess = Pick<BackupTool, 'listWal' | 'fetchWal'>;

/** The limits of the segments that are read at one time. All but the first are then kept in memory. */
const maxBatch = { segments: 8, bytes: 128 * 1024 ** 2 };

/**
 * A tool needs longer to start and to reach its repository than to deliver a segment. So when segments are fetched in
 * their order, the next ones are read in parallel. One that fails there is read again in its turn, which throws the
 * error.
 */
export function openWalAccess(archive: ToolArchive): WalAccess {
  let successors = new Map<string, string>();
  const ahead = new Map<string, Buffer>();
  let last = { name: '', bytes: 0 };
  const readAhead = async (name: string): Promise<void> => {
    const bytes = await catchToolError(archive.read(name, (content) => collect(content, last.bytes)));
    if (Buffer.isBuffer(bytes)) ahead.set(name, bytes);
  };
  const read = async (name: string, path: string): Promise<number | undefined | ToolError> => {
    const known = ahead.get(name);
    ahead.delete(name);
    if (known !== undefined) return save(path, known);
    ahead.clear();
    const length = successors.get(last.name) === name ? Math.min(maxBatch.segments, maxBatch.bytes / last.bytes) : 1;
    const [, ...next] = listFrom(name, successors, length);
    const own = catchToolError(archive.read(name, (content) => save(path, content)));
    const [bytes] = await Promise.all([own, ...next.map(readAhead)]);
    return bytes;
  };
  return {
    listWal: async () => {
      const names = selectWalNames(await archive.list());
      const segments = names.filter(isSegmentName);
      successors = new Map(segments.slice(1).map((name, n) => [segments[n] ?? '', name]));
      return names;
    },
    fetchWal: async (name, path) => {
      const bytes = await read(name, path);
      if (bytes instanceof ToolError) throw new ToolError(`${name} in the archive cannot be read: ${bytes.message}`);
      if (bytes === undefined) return false;
      last = { name, bytes };
      return true;
    },
  };
}

/** Returns the size of the new file. Damaged content leaves no file. */
async function save(path: string, content: Buffer | Content): Promise<number> {
  try {
    await writeScratchFile(path, content);
  } catch (error) {
    await removeTree(path);
    throw error;
  }
  return (await stat(path)).size;
}

/** Returns undefined for content of more than `maxBytes`. */
async function collect(content: Content, maxBytes: number): Promise<Buffer | undefined> {
  const whole = Buffer.allocUnsafe(maxBytes);
  let bytes = 0;
  for await (const chunk of content) {
    if (bytes + chunk.length > maxBytes) return undefined;
    bytes += chunk.copy(whole, bytes);
  }
  return whole.subarray(0, bytes);
}

/** Returns the names of segments and history files among `names`: sorted, and each name once. */
const selectWalNames = (names: readonly string[]): readonly string[] =>
  [...new Set(names)].filter((name) => ['segment', 'history'].includes(parseWalName(name)?.kind ?? '')).sort();

function listFrom(first: string, successors: ReadonlyMap<string, string>, length: number): readonly string[] {
  const next = successors.get(first);
  return next === undefined || length < 2 ? [first] : [first, ...listFrom(next, successors, length - 1)];
}
