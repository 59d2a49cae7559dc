// Asks a server for its TLS certificate, and for the CAs that its node knows.
import { findChainExpiry } from '../../../lib/host/network/certificate-chain.ts';
import { parseConninfoOrEmpty } from '../../../lib/postgres/client/conninfo.ts';
import type { Row } from '../../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';

/** A file may hold a key too, which must not leave the server. */
const selectCertificates = (path: string, text: string): string =>
  `case when ${path} <> '' and current_setting('ssl') = 'on' then (select string_agg(found[1], chr(10))
   from regexp_matches(${text}, '-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----', 'g') found) end`;

/** The comments in a bundle may have any encoding. */
const selectBundle = (path: string): string =>
  selectCertificates(path, `encode(pg_read_binary_file(${path}, 0, 300000, true), 'escape')`);

/**
 * Fails for a role that may not read files, even without TLS. `conninfo`: that of the standbys, whose CA the clients
 * have too. Only a superuser may give it.
 */
export function formatCertificateSql(conninfo?: string): string {
  const own = "current_setting('ssl_cert_file')";
  const { sslrootcert = '' } = parseConninfoOrEmpty(conninfo);
  const bundles = conninfo === undefined ? [] : [quoteLiteral(sslrootcert), "current_setting('ssl_ca_file')"];
  return `select ${selectCertificates(own, `pg_read_file(${own}, 0, 100000, true)`)} as certificate,
 coalesce(${[...bundles.map(selectBundle), "''"].join(', ')}) as authorities`;
}

/**
 * Returns the earliest expiry in the chain; null if the server has no certificate, and undefined if the row has none
 * that is readable.
 */
export function readCertificateExpiry({ certificate, authorities }: Row): Date | null | undefined {
  if (typeof certificate !== 'string') return certificate === null ? null : undefined;
  return findChainExpiry(certificate, typeof authorities === 'string' ? authorities : '')?.expiry;
}
