// Finds the configuration files that a running server reads from outside its data directory, as on Debian. Only the
// service user may call these functions.
import { basename, dirname } from 'node:path';
import * as z from 'zod';
import { resolvePath } from '../../../lib/host/files/tree.ts';
import { formatLine, parseLine, readLines } from '../../source/physical/settings-files.ts';
import { isAgentLine } from './flattening.ts';

/** The files that PostgreSQL locates once, at its start, with their names in a region's data directory. */
export const serverFiles = [
  { setting: 'config_file', name: 'postgresql.conf' },
  { setting: 'hba_file', name: 'pg_hba.conf' },
  { setting: 'ident_file', name: 'pg_ident.conf' },
] as const;

/** The path of each such file, by its setting. */
export const serverPathsSchema = z
  .object({ config_file: z.string(), hba_file: z.string(), ident_file: z.string() })
  .partial();
export type ServerPaths = z.infer<typeof serverPathsSchema>;

/** A link would not do for postgresql.conf: the server looks for cfha.conf beside the link. Debian's tools need the data. */
export function listForwardingLines(data: string): readonly string[] {
  return [formatLine('data_directory', data), formatLine('include', `${data}/postgresql.conf`)];
}

function isForwarding(config: string, data: string): boolean {
  const lines = readLines(config).filter((line) => parseLine(line).name !== '' && !isAgentLine(line));
  return lines.join('\n') === listForwardingLines(data).join('\n');
}

/** Returns those of a server's paths that do not lead to the region's file in `data`. */
export function selectOuterPaths(paths: ServerPaths, data: string): ServerPaths {
  const outer = serverFiles.filter(({ setting, name }) => {
    const path = paths[setting];
    const wanted = `${resolvePath(data)}/${name}`;
    if (path === undefined || `${resolvePath(dirname(path))}/${basename(path)}` === wanted) return false;
    return setting === 'config_file' ? !isForwarding(path, data) : resolvePath(path) !== wanted;
  });
  return Object.fromEntries(outer.map(({ setting }) => [setting, paths[setting]]));
}
