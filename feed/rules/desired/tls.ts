// The TLS of a server in the feed file. cfha's own sessions and the subscription use the same mode.

/** These have the meaning of libpq's `sslmode`. */
export const sslModes = ['disable', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
type SslMode = (typeof sslModes)[number];

type TlsKeys = Readonly<{ ca?: string | undefined; sslmode?: SslMode | undefined }>;

export function selectSslMode({ ca, sslmode }: TlsKeys): SslMode {
  return sslmode ?? (ca === undefined ? 'prefer' : 'verify-full');
}

/** For the setup of a feed, which sends passwords. The subscription keeps the mode, so later commands need not ask for it. */
export function requireTls<Server extends TlsKeys & { readonly host: string }>(server: Server): Server {
  const isChosen = (server.ca ?? server.sslmode) !== undefined;
  return isChosen || server.host.startsWith('/') ? server : { ...server, sslmode: 'require' };
}
