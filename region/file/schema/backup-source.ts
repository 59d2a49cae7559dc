// Declares the region-file key `postgres.source.backup`: the region is built from a backup and the WAL archive.
import * as z from 'zod';
import {
  checkedText,
  flag,
  integer,
  key,
  mapping,
  mappingOrShortForm,
  serverPath,
  text,
} from '../../../lib/config-file/values.ts';
import { stanzaOrServerName } from '../../../lib/jobs/settings.ts';
import { utc } from '../../../lib/units/time-zone.ts';
import { parseTime, unknownForm } from '../../../lib/units/time.ts';
import { mountSchema } from './storage.ts';
import { sourceRepositorySchema } from './repository.ts';

const expectedTarget = 'latest, a time such as "2026-12-19 14:30:05+01", or an LSN such as 3/A1000060';
const target = checkedText(expectedTarget, /^(latest|[\dA-F]{1,8}\/[\dA-F]{1,8}|\d{4}-\d\d-\d\d.*)$/, {
  findFault: findTimeFault,
});

/** A time must have a date, so that every run reads it alike. The first node checks it again, in its own time zone. */
function findTimeFault(value: string): string | undefined {
  if (!/^\d{4}-/.test(value)) return undefined;
  const time = parseTime(value, { nowMs: 0, toward: 'past', zone: utc });
  if (!('problem' in time)) return undefined;
  return time === unknownForm ? expectedTarget : `another time: ${time.problem}`;
}

const keys = mapping({
  to: key(
    target.optional(),
    'where the restore ends; a time without a zone is in the zone of the first node',
    'latest',
  ),
  time: key(target.optional(), 'alias of `to`', '`to`'),
  timeline: key(integer(1, 999_999_999).optional(), 'timeline of `to`', 'the newest timeline that can be restored'),
  from: key(
    text('the ID of a backup', /^\w[\w-]{0,62}$/).optional(),
    'ID of the backup to start from',
    'the newest backup before `to`',
  ),
  directory: key(
    serverPath.optional(),
    'the archive with the backups, on the first node; cfha only reads it',
    '`postgres.archive.directory`',
  ),
  mount: key(
    mountSchema.optional(),
    'file system of `directory`, which cfha mounts only for the restore, and read-only',
    '`directory` is mounted already',
  ),
  repository: key(
    sourceRepositorySchema.optional(),
    'the repository with the backups; cfha only reads it',
    '`backup.repository`',
  ),
  pgbackrest: key(stanzaOrServerName.optional(), 'stanza of pgBackRest with the backups', '`backup.pgbackrest`'),
  barman: key(stanzaOrServerName.optional(), 'server name of Barman with the backups', '`backup.barman`'),
});

export type BackupSourceKeys = z.infer<typeof keys>;

const shortForms = [
  flag.transform((): BackupSourceKeys => ({})),
  z.null().transform((): BackupSourceKeys => ({})),
  target.transform((to): BackupSourceKeys => ({ to })),
] as const;

export const backupSourceSchema = mappingOrShortForm(keys, shortForms, 'true, a time, or a mapping');
