// The names that `cfha wal` shares with the commands that set it up.

export const compressions = ['none', 'zstd'] as const;
export type Compression = (typeof compressions)[number];

export const parseCompression = (text: string | undefined): Compression | undefined =>
  compressions.find((one) => one === text);

/** The file that an archive has while it may have compressed segments. */
export const compressionNoteName = 'cfha-compressed';

/** The file that a node has while its archive may have compressed segments. The file raises the node's state format. */
export const compressionRecordFile = '/etc/cfha/wal-compressed';

/**
 * With this variable set to `on`, archive_command also archives the segments that wait. An earlier cfha ignores a
 * variable, but would refuse an option after a downgrade.
 */
export const aheadVariable = 'CFHA_WAL_AHEAD';
