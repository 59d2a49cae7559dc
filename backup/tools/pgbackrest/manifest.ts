// Parses backup.manifest, the only place in which every version of pgBackRest records a backup's LSNs, tablespaces and
// damaged pages. The file has sections of lines NAME=JSON. Source: pgBackRest src/info/manifest.c.
import * as z from 'zod';
import { parseJson } from '../../../lib/json.ts';
import { limits } from '../../../lib/limits.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { lsnSchema } from '../../wal/archive-contents/backups.ts';
import { ToolError } from '../external/program.ts';
import type { BackupTablespace } from '../tool.ts';

export type Manifest = {
  readonly lsn: { readonly start: Lsn; readonly stop: Lsn };
  readonly tablespaces: readonly BackupTablespace[];
  /** The files in which pgBackRest has found a page with a wrong checksum. */
  readonly damagedFiles: readonly string[];
  /** A sentence about a file that the server had lost before the backup. */
  readonly loss: string | undefined;
};

/** Returns the option that records `Manifest.loss`, from version 2.41 on. */
export const formatLossOption = (loss: string): string => `--annotation=cfha-loss=${loss}`;

const annotationSchema = z.object({ 'cfha-loss': z.string() });

const targetSchema = z.object({ path: z.string(), 'tablespace-id': z.string().optional() });
const fileSchema = z.object({ size: z.number(), 'checksum-page': z.boolean().optional() });

/** What remains of the lines so far. `sizes`: by the OID of a tablespace. */
type Summary = {
  readonly values: Map<string, unknown>;
  readonly locations: Map<string, string>;
  readonly sizes: Map<string, number>;
  readonly damagedFiles: string[];
};
type Entry = { readonly section: string; readonly name: string; readonly value: unknown };

const keptNames: readonly string[] = ['backup-lsn-start', 'backup-lsn-stop', 'annotation'];

/**
 * `read` passes each line to its argument. Throws `ToolError` unless the lines are the manifest of a backup of a
 * running server.
 */
export async function parseManifest(read: (take: (line: string) => void) => Promise<void>): Promise<Manifest> {
  const summary: Summary = { values: new Map(), locations: new Map(), sizes: new Map(), damagedFiles: [] };
  const missing = new Set(['backup', 'target:file', 'backup:target']);
  let section = '';
  await read((line) => {
    section = /^\[([\w:]+)\]$/.exec(line)?.[1] ?? section;
    missing.delete(section);
    const [, name, json] = /^(.+?)=([{"].*)$/s.exec(line) ?? [];
    if (name !== undefined) addEntry(summary, { section, name, value: parseJson(json) });
  });
  for (const name of missing) throwInvalidSection(name);
  const { values, locations, sizes, damagedFiles } = summary;
  const readLsn = (name: string): Lsn => lsnSchema.safeParse(values.get(name)).data ?? throwInvalidSection('backup');
  return {
    lsn: { start: readLsn('backup-lsn-start'), stop: readLsn('backup-lsn-stop') },
    tablespaces: [...locations].map(([oid, location]) => ({ oid, location, bytes: sizes.get(oid) ?? 0 })),
    loss: annotationSchema.safeParse(values.get('annotation')).data?.['cfha-loss'],
    damagedFiles,
  };
}

function addEntry(summary: Summary, entry: Entry): void {
  const { section, name, value } = entry;
  if (section === 'target:file') addFile(summary, entry);
  else if (section === 'backup:target') {
    const { path, 'tablespace-id': oid } = targetSchema.safeParse(value).data ?? throwInvalidSection(section);
    if (oid !== undefined) summary.locations.set(oid, path);
  } else if (section !== 'db' && keptNames.includes(name)) summary.values.set(name, value);
}

function addFile({ sizes, damagedFiles }: Summary, { section, name, value }: Entry): void {
  const file = fileSchema.safeParse(value).data ?? throwInvalidSection(section);
  const oid = /^pg_tblspc\/(\d+)\//.exec(name)?.[1];
  if (oid !== undefined) sizes.set(oid, (sizes.get(oid) ?? 0) + file.size);
  if (file['checksum-page'] === false && damagedFiles.length < limits.damagedFiles.max)
    damagedFiles.push(name.replace('pg_data/', ''));
}

function throwInvalidSection(name: string): never {
  throw new ToolError(`backup.manifest has no valid section [${name}]`);
}
