// Finds the executable that cfha installs on nodes: the running program if it is a Node.js single executable application (SEA), otherwise
// dist/cfha.
import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';

/**
 * Returns the path by which this program was called, or the executable's own path if the call used no absolute path. The file name in this
 * path decides whether the executable acts as cfha or as the agent cfpgsql.
 */
export function getInvokedPath(): string {
  return isAbsolute(process.argv0) ? process.argv0 : process.execPath;
}

/** Returns the path of the executable to install; undefined if it has not been built. */
export function findOwnExecutable(): string | undefined {
  if (isSea()) return process.execPath;
  const built = fileURLToPath(new URL('../../../dist/cfha', import.meta.url));
  return existsSync(built) ? built : undefined;
}
