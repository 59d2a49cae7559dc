// Asks a server when its TLS certificate expires.
import { X509Certificate } from 'node:crypto';
import type { Row } from '../../../lib/postgres/client/session.ts';

/** Fails for a role that may not read files, even without TLS. */
export const certificateSql = `select (select substring(pg_read_file(setting, 0, 100000, true)
 from '-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----') from pg_settings
 where name = 'ssl_cert_file' and current_setting('ssl') = 'on') as certificate`;

/** Returns null if the server has no certificate, and undefined if the row has none that is readable. */
export function readCertificateExpiry({ certificate }: Row): Date | null | undefined {
  if (typeof certificate !== 'string') return certificate === null ? null : undefined;
  try {
    return new X509Certificate(certificate).validToDate;
  } catch {
    return undefined;
  }
}
