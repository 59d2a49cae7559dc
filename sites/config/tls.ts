// The TLS options for connections to the other site's PostgreSQL. The key `database.ca` enables them.
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import type { User } from '../../lib/host/identity.ts';
import { hasCertificate } from '../../lib/host/network/named-ca.ts';
import { limits } from '../../lib/limits.ts';
import type { Conninfo } from '../../lib/postgres/client/conninfo.ts';
import type { ConnectionTarget } from '../../lib/postgres/client/session.ts';
import type { PairSpec } from './schema.ts';

/** Returns the libpq TLS options for streaming replication, pg_basebackup and pg_rewind. */
export function buildTlsConninfo({ database: { ca } }: PairSpec): Conninfo {
  return ca === undefined ? {} : { sslmode: 'verify-full', sslrootcert: ca };
}

/**
 * Reads the certificate file of a CA as the service user. Returns the text; undefined if the file contains no
 * certificate.
 */
export function readCaCertificate(file: string, user: User): string | undefined {
  const text = asServiceUser(user, () => readTextIfSmall(file, limits.credentialFile.max));
  return hasCertificate(text ?? '') ? text : undefined;
}

/**
 * Returns the TLS options for the health check of the other site. In a pair without witnesses, the check accepts any
 * certificate. Without witnesses, failed checks are enough to promote the second site. Rejecting an expired certificate
 * would thus cause a promotion while the first site is still the primary.
 */
export function selectHealthCheckTls(
  { database: { ca }, witnesses }: PairSpec,
  user: User,
): Pick<ConnectionTarget, 'ca' | 'prefersTls'> {
  if (ca === undefined) return {};
  // With an empty `ca` the check fails, and names that cause.
  return witnesses === undefined ? { prefersTls: true } : { ca: readCaCertificate(ca, user) ?? '' };
}
