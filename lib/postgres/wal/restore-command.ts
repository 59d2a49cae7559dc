// Expands a restore_command as PostgreSQL does.
// https://www.postgresql.org/docs/current/runtime-config-wal.html#GUC-RESTORE-COMMAND
import { quoted } from '../../host/processes/shell.ts';
import { getOwn } from '../../own-property.ts';

/** Returns the command for one WAL file. `file` replaces %f and %r, `path` replaces %p, and %% becomes %. */
export function expandRestoreCommand(command: string, file: string, path: string): string {
  const values: Readonly<Record<string, string>> = { '%f': file, '%r': file, '%p': path, '%%': '%' };
  return command.replaceAll(/%[frp%]/g, (placeholder) => getOwn(values, placeholder) ?? placeholder);
}

/** Returns a text as one word of a restore_command, in which PostgreSQL expands % before the shell reads the quotes. */
export function quoteCommandWord(text: string): string {
  return quoted(text).replaceAll('%', '%%');
}
