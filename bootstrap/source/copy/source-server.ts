// Names the server of `postgres.source.clone` or `postgres.source.dump`.
import { formatConninfo } from '../../../lib/postgres/client/conninfo.ts';

export type SourceServer = Readonly<{
  address: string;
  port: number;
  user: string;
  sslmode?: string | undefined;
  stop?: boolean | undefined;
}>;

/** Returns the libpq connection string. */
export function formatConnectionString({ address, port, user, sslmode }: SourceServer): string {
  return formatConninfo({
    host: address,
    port: String(port),
    user,
    connect_timeout: '10',
    ...(sslmode !== undefined && { sslmode }),
  });
}
