// Reads the files of an old server: by SQL if it runs on another host, else from this node's disk.
import { isPresent, readNames, resolvePath } from '../../../lib/host/files/tree.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { limits } from '../../../lib/limits.ts';
import { decodeName, runSql, splitLines, trySql, type Client } from '../copy/clients.ts';
import { readLines } from '../physical/settings-files.ts';
import { expectSuccess } from '../copy/programs.ts';

/** Each function throws `OperationalError` if it fails. */
export type ServerFiles = Readonly<{
  read: (path: string) => Promise<string>;
  exists: (path: string) => Promise<boolean>;
  /** Returns the names in a directory. */
  list: (directory: string) => Promise<readonly string[]>;
}>;

const inBase64 = (bytes: string): string => `translate(encode(${bytes}, 'base64'), chr(10), '')`;

/** Needs a superuser. Before version 11, PostgreSQL shows only the files in its data directory. */
export function openRemoteFiles(client: Client): ServerFiles {
  const ask = (sql: string, path: string): Promise<string> => runSql(client, 'postgres', sql, { path });
  const readSql = `SELECT ${inBase64(`pg_read_binary_file(:'path', 0, ${limits.nodeTextFile.max})`)}`;
  const listSql = `SELECT ${inBase64('textsend(name)')} FROM pg_ls_dir(:'path') name`;
  return {
    read: async (path) => decodeName(await ask(readSql, path)),
    // Before version 9.5, pg_stat_file() fails for a missing file.
    exists: async (path) => {
      const result = await trySql(client, 'postgres', "\\set VERBOSITY sqlstate\nSELECT pg_stat_file(:'path')", {
        path,
      });
      return !/\b58P01\b/.test(result.stderr) && expectSuccess(result) !== '';
    },
    list: async (directory) => splitLines(await ask(listSql, directory)).map(decodeName),
  };
}

/** `within`: for a copy, its data directory. Any other file of this node is not the old server's. */
export function openLocalFiles(within?: string): ServerFiles {
  const isOwn = (path: string): boolean => within === undefined || resolvePath(path).startsWith(`${within}/`);
  const check = (path: string): string => {
    if (isOwn(path) && isPresent(path)) return path;
    throw new OperationalError(`${path} is missing, or outside the copied data`);
  };
  return {
    read: (path) => Promise.try(() => readLines(check(path)).join('\n')),
    exists: (path) => Promise.try(() => isOwn(path) && isPresent(path)),
    list: (directory) => Promise.try(() => readNames(check(directory))),
  };
}
