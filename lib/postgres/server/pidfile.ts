// Reads postmaster.pid. The file's lines are: pid, data directory, start time (seconds since 1970), port, socket
// directory, listen address, shared memory key, status. Source: PostgreSQL src/include/utils/pidfile.h. While a server
// starts, the later lines may still be missing.

export type PostmasterStatus = 'starting' | 'stopping' | 'ready' | 'standby';

export type PidFile = {
  readonly pid: number;
  readonly dataDirectory: string;
  readonly startedAt: number | undefined;
  readonly port: number | undefined;
  readonly socketDirectory: string | undefined;
  /** The first of listen_addresses on which the server listens; undefined without TCP. */
  readonly listenAddress?: string | undefined;
  readonly status: PostmasterStatus | undefined;
};

const statuses: readonly string[] = ['starting', 'stopping', 'ready', 'standby'] satisfies PostmasterStatus[];

/** Returns the content of postmaster.pid; undefined if the first two lines are not a pid and an absolute path. */
export function parsePidFile(text: string): PidFile | undefined {
  const lines = text.split('\n').map((line) => line.trim());
  const pid = parseUnsignedInteger(lines[0]);
  const dataDirectory = lines[1];
  if (pid === undefined || pid < 2 || !dataDirectory?.startsWith('/')) return undefined;
  return {
    pid,
    dataDirectory,
    startedAt: parseUnsignedInteger(lines[2]),
    port: parseUnsignedInteger(lines[3]),
    socketDirectory: lines[4]?.startsWith('/') ? lines[4] : undefined,
    listenAddress: parseListenAddress(lines[5]),
    status: isPostmasterStatus(lines[7]) ? lines[7] : undefined,
  };
}

const parseListenAddress = (line = ''): string | undefined => /^[\w*.:%-]+$/.exec(line)?.[0];

function parseUnsignedInteger(text: string | undefined): number | undefined {
  // Negative numbers are refused, because a negative pid marks a standalone backend and not a postmaster.
  return text !== undefined && /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}

function isPostmasterStatus(text: string | undefined): text is PostmasterStatus {
  return text !== undefined && statuses.includes(text);
}
