// Gives a log shipper access to PostgreSQL's log: through syslog, or in a directory that a group can read.
import { quoted } from '../../lib/host/processes/shell.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { groupLogDirectory } from '../../region/inventory/paths.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { serviceUser } from './data-directory.ts';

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
export function formatLogReopening({ data }: NodeLayout): string {
  // shellcheck disable=SC3013 -- dash and bash have -ef
  return `grep -Elsz '^postgres: (.*: )?logger *$' /proc/[0-9]*/cmdline | cut -d / -f 3 | while read -r pid; do
      if [ "/proc/$pid/cwd" -ef ${quoted(data)} ]; then kill -USR1 "$pid"; fi
    done`;
}
