// Options that the `cfha wal` commands share.
export const directoryOption = {
  type: 'string',
  requiresArg: true,
  describe: 'Directory of the archive; default: from /etc/cfha/wal.conf',
} as const;

export const dataOption = {
  type: 'string',
  requiresArg: true,
  describe: 'Data directory of PostgreSQL; default: from /etc/cfha/wal.conf',
} as const;

export const jsonOption = { type: 'boolean', default: false, describe: 'Print one JSON object' } as const;
