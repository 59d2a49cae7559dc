// Reads from the log of a restored server why it has ended. The log is in English, and its lines have no prefix.

/** Returns the location of the tablespace whose creation the server has failed to replay. */
export const findWantedTablespace = (log: string): string | undefined =>
  /^CONTEXT: {2}WAL redo at \S+ for Tablespace\/CREATE: \d+ "(\/.*)"$/m.exec(log)?.[1];

/** Returns the names in the setting shared_preload_libraries. */
export const splitLibraries = (value: string): readonly string[] =>
  value.split(',').flatMap((name) => name.trim() || []);

/** Returns the one of the preloaded libraries that is not installed. */
export function findMissingLibrary(log: string, libraries: readonly string[]): string | undefined {
  const [, file] = /^FATAL: {2}could not access file "(.*)": No such file/m.exec(log) ?? [];
  return libraries.find((name) => name.replaceAll('"', '') === file);
}

/**
 * Returns the loss of data of which a line warns. PostgreSQL 13 continues after this warning, while later versions
 * fail.
 */
export const findLoggedLoss = (line: string): string | undefined =>
  line.startsWith('WARNING:  WAL was generated with wal_level=minimal')
    ? 'the server ran with wal_level = minimal after the backup, so tables that were filled then may lack rows'
    : undefined;

export function describeFailedRecovery(log: string): string {
  const [, last] = /last completed transaction was at log time (.*)/.exec(log) ?? [];
  if (log.includes('recovery ended before configured recovery target'))
    return `the archived WAL ends before the target${last === undefined ? '' : `; the last archived commit is from ${last}`}. Look for a gap with cfha backup check. For a target within the last hour, run the command on the primary`;
  const [refusal] = /^unshare: .*/m.exec(log) ?? [];
  if (refusal !== undefined)
    return `the restored server cannot be confined (${refusal}). Root must be allowed to mount. For cfha-backup.service, run cfha apply`;
  const errors = log
    .split('\n')
    .filter((line) =>
      /^(FATAL|PANIC|ERROR|HINT|cannot confine)|\b(FATAL: |LOG: +(invalid value|unrecognized configuration))/.test(
        line,
      ),
    );
  const advice = /max_\w+|maximum number|shared_preload_libraries/.test(errors.join())
    ? '. Add settings with --set NAME=VALUE'
    : '';
  return `the recovery failed: ${errors.slice(-3).join('; ') || log.slice(-300)}${advice}`;
}
