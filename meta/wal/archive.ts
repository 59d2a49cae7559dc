// The names that `cfha wal` shares with the commands that set it up.

export const compressions = ['none', 'zstd'] as const;
export type Compression = (typeof compressions)[number];

export const parseCompression = (text: string | undefined): Compression | undefined =>
  compressions.find((one) => one === text);

/** With this variable set to `on`, archive_command also archives the segments that wait. */
export const aheadVariable = 'CFHA_WAL_AHEAD';
