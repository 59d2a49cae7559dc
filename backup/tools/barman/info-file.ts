// Reads backup.info, Barman's record of a backup. `barman show-backup` also reads the history files of all later
// timelines, and fails if one is damaged. The file has lines NAME=VALUE, with values as Python prints them. Source:
// Barman barman/infofile.py.
import * as z from 'zod';
import { lsnSchema } from '../../../wal/archive-contents/backups.ts';
import { timeSchema, type StoredBackup } from './formats.ts';

const tablespacePattern = /\('([^'\\]*)', (\d+), '([^'\\]*)'\)/g;

/**
 * A name that Python has escaped is refused, because Barman restores a tablespace without a mapping into its original
 * location.
 */
const tablespacesSchema = z
  .string()
  .refine((text) => /^\[[, ]*\]$/.test(text.replaceAll(tablespacePattern, '')))
  .transform((text) =>
    [...text.matchAll(tablespacePattern)].map(([, name = '', oid = '', location = '']) => ({ name, oid, location })),
  );

const infoSchema = z.object({
  parent_backup_id: z.string().optional(),
  timeline: z.coerce.number(),
  begin_xlog: lsnSchema,
  end_xlog: lsnSchema,
  end_time: timeSchema,
  size: z.coerce.number(),
  cluster_size: z.coerce.number().default(0),
  tablespaces: tablespacesSchema.default([]),
  version: z.coerce.number(),
  systemid: z.string().optional(),
});

/** Returns undefined unless the text describes a backup. */
export function parseInfoFile(id: string, text: string): StoredBackup | undefined {
  const fields = text.matchAll(/^(\w+)=(?!None$)(.*)$/gm).map(([, name = '', value]) => [name, value] as const);
  const { data: info } = infoSchema.safeParse(Object.fromEntries(fields));
  if (info === undefined) return undefined;
  return {
    id,
    parent: info.parent_backup_id,
    basis: info.parent_backup_id,
    timeline: info.timeline,
    start: info.begin_xlog,
    end: info.end_xlog,
    endedMs: info.end_time + 1,
    bytes: Math.max(info.size, info.cluster_size),
    tablespaces: info.tablespaces,
    majorVersion: Math.floor(info.version / 10_000),
    systemId: info.systemid,
  };
}
