// The small files of a data directory that tell its settings, and what it uses of their limits. A program that reads a
// directory, a tar file or a backup prints a line `state-file PATH CONTENT` for each, with both parts in base64.
import { z } from 'zod';

/** Matches the end of such a file's path. For `grep -E` and Python. */
export const stateFilePattern =
  '([.]conf|postmaster[.]opts|global/pg_control|pg_replslot/[a-z0-9_]+/state|pg_twophase/[0-9A-F]+|pg_logical/replorigin_checkpoint)$';

/** Matches the files among them of which only the name matters. pg_hba.conf may have passwords. */
export const unreadFilePattern = 'pg_twophase/|pg_hba|pg_ident';

export const maxStateFileBytes = 262_144;

/**
 * Shell functions. `print_state_file PATH` prints the line for its input. `print_state_files COMMAND…` reads the paths
 * of all files, and gets the content of each from the command.
 */
export const stateFileFunctions = `print_state_file() { echo "state-file $(printf '%s' "$1" | base64 -w0) $(head -c ${maxStateFileBytes} | base64 -w0)"; }
print_state_files() {
  grep -E '${stateFilePattern}' | while IFS= read -r state; do
    { printf '%s' "$state" | grep -Eq '${unreadFilePattern}' || "$@" "$state" </dev/null; } | print_state_file "$state"
  done
}
`;

export type StateFiles = ReadonlyMap<string, Buffer>;

/** Returns how many bytes of a file are wanted; undefined if it is no state file. */
export function findStateFileLimit(path: string): number | undefined {
  if (!new RegExp(stateFilePattern).test(path)) return undefined;
  return new RegExp(unreadFilePattern).test(path) ? 0 : maxStateFileBytes;
}

/** The files in the answer of a node call: the path and the content in base64. */
export const encodedStateFilesSchema = z.array(z.tuple([z.string(), z.string()]).readonly()).readonly();

export type EncodedStateFiles = z.infer<typeof encodedStateFilesSchema>;

export const encodeStateFiles = (files: StateFiles): EncodedStateFiles =>
  [...files].map(([path, content]) => [path, content.toString('base64')]);

export const decodeStateFiles = (files: EncodedStateFiles): StateFiles =>
  new Map(files.map(([path, content]) => [path, Buffer.from(content, 'base64')]));

/** Returns the files in a program's output, by their paths within the data directory. */
export function parseStateFiles(stdout: string): StateFiles {
  const lines = [...stdout.matchAll(/^state-file (\S+) (\S*)$/gm)];
  return new Map(
    lines.map(([, path = '', content = '']) => [
      Buffer.from(path, 'base64').toString(),
      Buffer.from(content, 'base64'),
    ]),
  );
}
