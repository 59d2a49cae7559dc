// PostgreSQL's log: its rotation, and the access of a log shipper, through syslog or in a directory that a group can
// read.
import { quoted } from '../../lib/host/processes/shell.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { groupLogDirectory, logrotatePath } from '../../region/inventory/paths.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { buildWantedFile, type WantedFile } from '../engine/wanted-file.ts';
import { serviceUser } from './data-directory.ts';

export const logSettings = {
  postgresql: `# Log files: one for each weekday, overwritten after a week.
logging_collector = on
log_filename = 'postgresql-%a.log'
log_truncate_on_rotation = on
log_rotation_age = 1d
log_rotation_size = 0
`,
  logrotate: `# One log file, which logrotate renames (${logrotatePath}); then the server opens a new one.
logging_collector = on
log_filename = 'postgresql.log'
log_truncate_on_rotation = off
log_rotation_age = 0
log_rotation_size = 0
`,
} as const;

/** Returns the lines of cfha.conf for `postgres.log.group` and `postgres.log.syslog`. */
export function formatLogShippingSettings({ postgres: { log } }: RegionSpec): string {
  const forGroup = `# No other user can enter the data directory, so the log is outside.
log_directory = '${groupLogDirectory}'
log_file_mode = 0640
`;
  const forSyslog = `# The files stay, because cfha reads the reason of a failed start there.
log_destination = 'stderr,syslog'
syslog_facility = '${log.syslog ?? ''}'
`;
  return (log.group === undefined ? '' : forGroup) + (log.syslog === undefined ? '' : forSyslog);
}

/**
 * The mode of the log directory. With the setgid bit, new files get the group of the directory. So the service user
 * need not be a member of that group.
 */
const directoryMode = '2750';

/** Returns the owner, group and mode that the log directory must have, in the form of the fact `logDirectory`. */
export const formatLogDirectoryRights = (group: string): string => `${serviceUser}:${group} ${directoryMode}`;

/**
 * Returns the input with which systemd-tmpfiles creates or corrects the log directory. Bootstrap uses systemd-tmpfiles
 * because that program follows no symbolic link, which could redirect the change of ownership to another file.
 */
export const formatLogDirectoryRule = (group: string): string =>
  `d ${groupLogDirectory} ${directoryMode} ${serviceUser} ${group}\n`;

/**
 * Returns the script with which logrotate makes the server open a new log. The script signals the logger that works in
 * the data directory, as the postmaster does for `pg_ctl logrotate`. With SELinux, logrotate can neither run pg_ctl nor
 * read postmaster.pid.
 */
function formatLogReopening({ data }: NodeLayout): string {
  // shellcheck disable=SC3013 -- dash and bash have -ef
  return `grep -Elsz '^postgres: (.*: )?logger *$' /proc/[0-9]*/cmdline | cut -d / -f 3 | while read -r pid; do
      if [ "/proc/$pid/cwd" -ef ${quoted(data)} ]; then kill -USR1 "$pid"; fi
    done`;
}

/**
 * Returns the logrotate configuration; none if PostgreSQL rotates its log. copytruncate is not used, because it can
 * lose lines.
 */
export function listLogrotateFiles({ postgres: { log } }: RegionSpec, layout: NodeLayout): WantedFile[] {
  if (log.rotate !== 'logrotate') return [];
  const [directory, mode, group] =
    log.group === undefined ? [`${layout.data}/log`, '0600', 'postgres'] : [groupLogDirectory, '0640', log.group];
  // shellcheck disable=all -- a file of logrotate
  const content = `# Written by cfha bootstrap: change the region file, not this one.
${quoteLogPath(`${directory}/postgresql.log`)} {
  daily
  rotate ${log.keep}
  missingok
  notifempty
  compress
  delaycompress
  su postgres ${group}
  create ${mode} postgres ${group}
  postrotate
    ${formatLogReopening(layout)}
  endscript
}
`;
  return [buildWantedFile({ path: logrotatePath, description: 'the log rotation of PostgreSQL', content })];
}

/** logrotate splits its list of logs at blanks, and then expands each word with glob(3). */
function quoteLogPath(path: string): string {
  return /^[\w/.+@-]+$/.test(path) ? path : `"${path.replaceAll(/["\\*?[]/g, '\\$&')}"`;
}
