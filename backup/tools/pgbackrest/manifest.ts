// Parses backup.manifest, the only place in which every version of pgBackRest records a backup's LSNs, tablespaces and damaged pages. The
// file has sections of lines NAME=JSON. Source: pgBackRest src/info/manifest.c.
import * as z from 'zod';
import { parseJson } from '../../../lib/json.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { lsnSchema } from '../../../wal/archive-contents/backups.ts';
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

const backupSchema = z.object({ 'backup-lsn-start': lsnSchema, 'backup-lsn-stop': lsnSchema });
const targetsSchema = recordOf(z.object({ path: z.string(), 'tablespace-id': z.string().optional() }));
const filesSchema = recordOf(z.object({ size: z.number(), 'checksum-page': z.boolean().optional() }));

/** Throws `ToolError` if the text is not the manifest of a backup of a running server. */
export function parseManifest(text: string): Manifest {
  const sections = text.split(/^(?=\[[\w:]+\]$)/m);
  const parseSection = <T>(name: string, schema: z.ZodType<T>): T => {
    const section = sections.find((one) => one.startsWith(`[${name}]`)) ?? '';
    const entries = section.matchAll(/^(.+?)=([{"].*)$/gm).map(([, key = '', json]) => [key, parseJson(json)] as const);
    const { data } = schema.safeParse(Object.fromEntries(entries));
    if (data === undefined || section === '') throw new ToolError(`backup.manifest has no valid section [${name}]`);
    return data;
  };
  const backup = parseSection('backup', backupSchema);
  const files = Object.entries(parseSection('target:file', filesSchema));
  const addSizes = (target: string): number =>
    files.reduce((sum, [name, { size }]) => sum + (name.startsWith(`${target}/`) ? size : 0), 0);
  return {
    lsn: { start: backup['backup-lsn-start'], stop: backup['backup-lsn-stop'] },
    tablespaces: Object.entries(parseSection('backup:target', targetsSchema)).flatMap(
      ([target, { path, 'tablespace-id': oid }]) =>
        oid === undefined ? [] : { oid, location: path, bytes: addSizes(target) },
    ),
    loss: annotationSchema.safeParse(parseJson(/^annotation=(.*)$/m.exec(text)?.[1])).data?.['cfha-loss'],
    damagedFiles: files.flatMap(([name, file]) =>
      file['checksum-page'] === false ? name.replace('pg_data/', '') : [],
    ),
  };
}
