// The socket of the new instance while bootstrap is still creating it. The socket is in the data directory, which no
// other user can enter.

export type PrivateSocket = { readonly data: string; readonly port: number };

/**
 * Returns the directory by which the server and its clients name the socket: the data directory, or a link to it that
 * root creates. libpq splits a directory at each comma, and the path of a socket has at most 107 bytes. So only a plain
 * ASCII path is used directly.
 */
export function findSocketDirectory({ data, port }: PrivateSocket): string {
  return /^[\w/.+@-]+$/.test(data) ? data : `/run/cfha-socket-${port}`;
}

/** Returns the connection string of the new instance. */
export function formatPrivateConnection(socket: PrivateSocket): string {
  return `host=${findSocketDirectory(socket)} port=${socket.port}`;
}
