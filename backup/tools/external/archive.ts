// Gives access to the WAL in the archive of pgBackRest or Barman. No PostgreSQL server is queried, because none may be running.
import { isSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../../../lib/postgres/wal/wal-names.ts';
import { writeScratchFile } from '../../work-directory.ts';
import type { BackupTool } from '../tool.ts';
import { catchToolError, ToolError } from './program.ts';

export type ToolArchive = {
  /** Returns the names of the archived files. */
  readonly list: () => Promise<readonly string[]>;
  /** Returns the content of a file; undefined only if the archive lacks it. Throws `ToolError` if the file cannot be read. */
  readonly read: (name: string) => Promise<Buffer | undefined>;
};

export type WalAccess = Pick<BackupTool, 'listWal' | 'fetchWal'>;

/** The limits of the segments that are read at one time, and are then kept in memory. */
const maxBatch = { segments: 8, bytes: 128 * 1024 ** 2 };

type Content = Buffer | undefined | ToolError;

/**
 * A tool needs longer to start and to reach its repository than to deliver a segment. So when segments are fetched in their order, the next
 * ones are read in parallel. An error is thrown only when its own file is fetched.
 */
export function openWalAccess(archive: ToolArchive): WalAccess {
  let successors = new Map<string, string>();
  let batch = new Map<string, Content>();
  let last = { name: '', bytes: 0 };
  const read = async (name: string): Promise<Content> => {
    if (!batch.has(name)) {
      const length = successors.get(last.name) === name ? Math.min(maxBatch.segments, maxBatch.bytes / last.bytes) : 1;
      const names = listFrom(name, successors, length);
      batch = new Map(
        await Promise.all(names.map(async (one) => [one, await catchToolError(archive.read(one))] as const)),
      );
    }
    const content = batch.get(name);
    batch.delete(name);
    return content;
  };
  return {
    listWal: async () => {
      const names = selectWalNames(await archive.list());
      const segments = names.filter(isSegmentName);
      successors = new Map(segments.slice(1).map((name, n) => [segments[n] ?? '', name]));
      return names;
    },
    fetchWal: async (name, path) => {
      const content = await read(name);
      if (content instanceof ToolError)
        throw new ToolError(`${name} in the archive cannot be read: ${content.message}`);
      if (content === undefined) return false;
      last = { name, bytes: content.length };
      await writeScratchFile(path, content);
      return true;
    },
  };
}

/** Returns the names of segments and history files among `names`: sorted, and each name once. */
const selectWalNames = (names: readonly string[]): readonly string[] =>
  [...new Set(names)].filter((name) => ['segment', 'history'].includes(parseWalName(name)?.kind ?? '')).sort();

function listFrom(first: string, successors: ReadonlyMap<string, string>, length: number): readonly string[] {
  const next = successors.get(first);
  return next === undefined || length < 2 ? [first] : [first, ...listFrom(next, successors, length - 1)];
}
