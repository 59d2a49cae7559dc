// Reads the certificates of a region: those that cfha has issued, or the files that `nodes[].tls` names.
import { resolveConfiguredPath, readSmallFile } from '../../lib/host/files/transfer.ts';
import type { RegionSpec } from '../file/schema.ts';
import { findNodesNeedingCertificate, readIssuedCertificates } from './authority.ts';
import type { Certificates } from './certificate.ts';

/**
 * Returns the certificates of all nodes. `pem` is empty for a certificate that cfha will issue or renew. Relative paths
 * start at `folder`, the directory of the region file. region/file/passwords.ts reports a file that cannot be read.
 */
export function readCertificates(spec: RegionSpec, folder: string): Certificates {
  if (spec.tls !== undefined) {
    const issued = readIssuedCertificates(spec, folder);
    const expiring = findNodesNeedingCertificate(spec, issued);
    return Object.fromEntries(
      Object.entries(issued).map(([name, one]) => [name, one && expiring.includes(name) ? { ...one, pem: '' } : one]),
    );
  }
  const text = (file: string): string => {
    const read = readSmallFile(resolveConfiguredPath(folder, file));
    return 'text' in read ? read.text.toWellFormed() : '';
  };
  return Object.fromEntries(
    spec.nodes.flatMap(({ name, tls }) =>
      tls === undefined
        ? []
        : [[name, { ca: text(tls.ca), pem: joinCertificatesAndKey(text(tls.cert), text(tls.key)) }]],
    ),
  );
}

/**
 * Returns the certificates from `cert`, followed by the first private key from `key`. All other content of the two
 * files is dropped.
 */
function joinCertificatesAndKey(cert: string, key: string): string {
  const blocks = (text: string, type: string) =>
    text.match(new RegExp(`-----BEGIN ${type}-----[^]*?-----END ${type}-----`, 'g')) ?? [];
  return [...blocks(cert, 'CERTIFICATE'), ...blocks(key, '[A-Z ]*PRIVATE KEY').slice(0, 1)]
    .map((one) => `${one}\n`)
    .join('');
}
