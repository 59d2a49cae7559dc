// Reads from PostgreSQL's settings whether a server archives its WAL.

/** Returns true if archive_mode is not off, and archive_command or archive_library (PostgreSQL 15 and later) is set. */
export function isArchiveConfigured(settings: Readonly<Record<string, string>>): boolean {
  const { archive_mode: mode = 'off', archive_command: command = '', archive_library: library = '' } = settings;
  return mode !== 'off' && (command !== '' || library !== '');
}
