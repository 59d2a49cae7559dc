// The files with which an old server cannot start. Its configuration includes them, and they have a setting that
// PostgreSQL does not know. So no supervisor brings the server back, no client stays with it, and no start as a
// standby empties its unlogged tables. An empty standby.signal lets it start read-only. Pure.

/** Patroni rewrites and removes standby.signal, so its servers get the second file too. */
export const barFiles = ['standby.signal', 'cfha-moved.conf'] as const;

export const barLines = [
  '# The database has moved to a region of cfha, so this server must not start.',
  '# To read its data, empty this file. To go back, stop the region, and remove this file.',
  'moved_to_a_region_of_cfha = on',
] as const;

export const formatIncludeLine = (file: string): string => `include_if_exists = '${file}'`;

export const isBarInclude = (line: string): boolean => barFiles.some((file) => line === formatIncludeLine(file));

export const openReadOnlyCommand = `truncate -c -s 0 ${barFiles.join(' ')}`;
export const goBackCommand = `rm -f ${barFiles.join(' ')}`;
