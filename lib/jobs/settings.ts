// Declares the region-file keys `backup`, `maintenance` and `scan`, and the file in which bootstrap stores these
// settings on each node.
import * as z from 'zod';
import { duration, megabytes } from '../config-file/unit-values.ts';
import { hoursPattern } from '../units/time-window.ts';
import { integer, key, mapping, oneOf, serverPath, text, valueList } from '../config-file/values.ts';
import { formatFileProblems, parseConfigText } from '../config-file/yaml-file.ts';
import { readBoundedText } from '../host/files/bounded-read.ts';
import { encodeLosslessly } from '../host/files/lossless-text.ts';
import { decodeSavedText } from '../host/files/saved-text.ts';
import { OperationalError } from '../host/processes/exec.ts';
import { limits } from '../limits.ts';
import { lagLimits } from '../postgres/lag-limits.ts';
import { megabyte } from '../units/size.ts';
import { regionFileAdvice } from '../region-variable.ts';

export const jobSettingsFile = '/etc/cfha/jobs.json';

/** The name of a pgBackRest stanza or of a Barman server. */
export const stanzaOrServerName = text('a name of letters, digits, - and _', /^\w[\w-]{0,62}$/);

export const backupSchema = mapping({
  hour: key(integer(0, 23).default(1), 'hour of the daily backup, in the time zone of the nodes', '1'),
  from: key(
    oneOf(['primary', 'standby']).default('primary'),
    'the node that takes the backup; while no standby is streaming, the primary takes it',
    'primary',
  ),
  full_days: key(
    duration('days', [1, 9]).default(7),
    'days between two full backups; with pgBackRest, or with `postgres.version` 17 and later, the backups in between are incremental',
    '7',
  ),
  pgbackrest: key(
    stanzaOrServerName.optional(),
    'stanza of pgBackRest, which then takes, stores and expires the backups',
    'pg_basebackup writes into `postgres.archive.directory`',
  ),
  barman: key(
    stanzaOrServerName.optional(),
    'server name of Barman on the nodes, which then takes and stores the backups',
    'cfha does not use Barman',
  ),
  barman_keep_days: key(
    duration('days', [1, 3650]).optional(),
    'days that a restore from Barman can go back; cfha deletes older backups if the remaining ones are intact',
    'only Barman’s own `retention_policy` removes backups',
  ),
  scratch: key(
    serverPath.optional(),
    'work directory for restored data; it must belong to the user postgres, and have room for one restored database',
    'the home directory of postgres',
  ),
});

export const maintenanceSchema = mapping({
  window: key(
    text('hours and minutes such as 22:00-05:00', hoursPattern).optional(),
    'time of day in which maintenance may run, in the time zone of the nodes',
    'all day',
  ),
  interval: key(duration('seconds', [1, 86_400]).default(300), 'seconds between two measurements of bloat', '300'),
  tables: key(
    valueList(
      text('the name of a table without its schema, in which * matches any text', /^(?!.*[."])[ -~\xa1-\uffff]{1,63}$/),
      'a list of tables',
      [0, 200],
    ).default([]),
    'tables whose rows change all the time; they get stricter limits for bloat',
    'none; with `application: manageiq`, the tables that ManageIQ itself reindexes and vacuums',
  ),
  max_lag_mb: key(
    megabytes([1, 1_000_000]).default(lagLimits.maintenance / megabyte),
    'replay lag, in megabytes of WAL, that a standby should not exceed; maintenance stops at half of it, because the lag still grows afterwards',
    String(lagLimits.maintenance / megabyte),
  ),
  max_archive_files: key(
    integer(1, 100_000).default(32),
    'maintenance stops if more WAL files than this wait to be archived',
    '32',
  ),
  max_commit_ms: key(
    duration('milliseconds', [1, 5000]).default(200),
    'maintenance stops if three commits in a row take longer than this, in milliseconds',
    '200',
  ),
});

export const scanSchema = mapping({
  hour: key(integer(0, 23).default(3), 'hour of the daily scan, in the time zone of the nodes', '3'),
  rate_mb: key(megabytes([1, 1024]).default(20), 'megabytes of pages that the scan reads per second', '20'),
});

const jobSettingsSchema = z.object({
  data: serverPath,
  programs: serverPath,
  /** The number of standbys in a healthy region, without delayed readers. */
  standbys: integer(0, 10),
  /** The ID of the PostgreSQL resource; undefined on a host without Pacemaker. */
  resource: z.string().optional(),
  /**
   * The WAL archive that `cfha wal` manages. `mirror`: on a site of a pair, the read-only copy of the other site's
   * archive.
   */
  archive: z.object({ directory: serverPath, mirror: serverPath.optional(), keepDays: integer(1, 3650) }).optional(),
  backup: backupSchema.optional(),
  /** The configuration file that bootstrap has written for `backup.repository`. */
  pgbackrestConfig: z.string().optional(),
  maintenance: maintenanceSchema.optional(),
  scan: scanSchema.optional(),
});

export type JobSettings = z.infer<typeof jobSettingsSchema>;
export type BackupSettings = z.infer<typeof backupSchema>;
export type MaintenanceSettings = z.infer<typeof maintenanceSchema>;

function readSettingsText(file: string): string {
  const read = readBoundedText(file, limits.configFile.max);
  if ('text' in read) return decodeSavedText(encodeLosslessly(read.text));
  throw new OperationalError(
    'missing' in read
      ? `this command runs on a node, and this host has no ${file}. ${regionFileAdvice}. If this host is a node, add backup, maintenance or scan to the region file, then run cfha apply REGION.yaml`
      : `${file} ${read.problem}. cfha apply REGION.yaml writes the file again`,
  );
}

/** Returns the settings in a file. Throws `OperationalError` if the file is missing or invalid. */
export function readJobSettings(file: string): JobSettings {
  // JSON is YAML, whose reader names the line of each problem.
  const read = parseConfigText(readSettingsText(file), jobSettingsSchema);
  if ('spec' in read) return read.spec;
  throw new OperationalError(
    `${formatFileProblems(file, read.problems)}. cfha apply REGION.yaml writes the file again`,
  );
}
