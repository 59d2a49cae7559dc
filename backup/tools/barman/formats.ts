// Parses the JSON of Barman 2.12 and later. Source: Barman barman/output.py, JsonOutputWriter.
import * as z from 'zod';
import { parseJson } from '../../../lib/json.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { lsnSchema } from '../../wal/archive-contents/backups.ts';
import { ToolError } from '../external/program.ts';

export const backupListSchema = z.array(z.object({ backup_id: z.string().regex(/^\w[\w.-]*$/), status: z.string() }));

/** The output of `show-server`. `is_in_recovery`: of the server that `conninfo` reaches. */
export const settingsSchema = z.object({
  basebackups_directory: z.string(),
  wals_directory: z.string(),
  incoming_wals_directory: z.string(),
  streaming_wals_directory: z.string(),
  retention_policy: z.unknown().optional(),
  primary_conninfo: z.unknown().optional(),
  is_in_recovery: z.unknown().optional(),
});
export type Settings = z.infer<typeof settingsSchema>;

export const checksSchema = recordOf(z.object({ status: z.string(), hint: z.string() }));

/** Of all forms in which Barman prints a time, only this one has a time zone in every version. */
export const timeSchema = z
  .string()
  .regex(/[+-]\d\d:\d\d$/)
  .transform((text) => Date.parse(text.replace(' ', 'T')))
  .pipe(z.number());

/**
 * Version 3.11 has replaced `disk_usage_bytes` by `backup_size_bytes`, and has added incremental backups and
 * `cluster_size_bytes`.
 */
export const backupSchema = z
  .object({
    backup_id: z.string(),
    postgresql_version: z.number(),
    system_id: z.string().optional(),
    cluster_size_bytes: z.number().optional(),
    tablespaces: z.array(z.object({ name: z.string(), oid: z.number().transform(String), location: z.string() })),
    catalog_information: z.object({ root_backup_id: z.string().optional(), parent_backup_id: z.string().optional() }),
    base_backup_information: z.object({
      timeline: z.number(),
      begin_lsn: lsnSchema,
      end_lsn: lsnSchema,
      end_time: timeSchema,
      disk_usage_bytes: z.number().optional(),
      backup_size_bytes: z.number().optional(),
    }),
  })
  .transform(({ base_backup_information: base, ...backup }) => ({
    id: backup.backup_id,
    parent: backup.catalog_information.root_backup_id,
    basis: backup.catalog_information.parent_backup_id, // the previous backup, which may be incremental too
    timeline: base.timeline,
    start: base.begin_lsn,
    end: base.end_lsn,
    endedMs: base.end_time + 1, // plus 1 ms, because Barman's time has microseconds
    bytes: Math.max(backup.cluster_size_bytes ?? 0, base.disk_usage_bytes ?? base.backup_size_bytes ?? 0),
    tablespaces: backup.tablespaces,
    majorVersion: Math.floor(backup.postgresql_version / 10_000),
    systemId: backup.system_id,
  }));
export type StoredBackup = Readonly<z.infer<typeof backupSchema>>;

/** `answer`: what Barman says about the server, if that has the expected form. */
type Output<T> = {
  readonly answer: T | undefined;
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
};

const messagesSchema = z.array(z.string()).default([]);
const outputSchema = z.looseObject({ _ERROR: messagesSchema, _EXCEPTION: messagesSchema, _WARNING: messagesSchema });

/** In this format, Barman prints its messages as part of the JSON, under keys that begin with an underscore. */
export function parseOutput<T>(json: string, server: string, schema: z.ZodType<T>): Output<T> {
  const { data } = outputSchema.safeParse(parseJson(json));
  if (data === undefined) throw new ToolError('barman printed no JSON. cfha needs Barman 2.12 or later');
  // The key of an inactive server is "NAME (inactive)".
  const [, answer] = Object.entries(data).find(([key]) => key.split(' ')[0] === server) ?? [];
  return {
    answer: schema.safeParse(answer).data,
    errors: [...data._ERROR, ...data._EXCEPTION],
    warnings: data._WARNING,
  };
}
