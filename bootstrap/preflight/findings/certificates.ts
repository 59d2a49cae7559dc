// Findings about the certificates of the nodes. Only the files in `nodes[].tls` can be unusable, because cfha reissues
// its own certificates when they are invalid.
import { getOwn } from '../../../lib/own-property.ts';
import { authorityFolderPath } from '../../../region/certificates/authority.ts';
import {
  describeExpiring,
  findCertificateProblems,
  findEarliestExpiry,
  listAuthorities,
  listCertificateNames,
  type Certificates,
} from '../../../region/certificates/certificate.ts';
import type { RegionContext } from '../../context.ts';
import { authorityFilePath } from '../../../region/inventory/paths.ts';
import type { Facts } from '../../look/facts.ts';
import type { LocateKey } from './settings/settings.ts';
import type { Message } from '../../../region/messages.ts';

/** The first major version in which libpq compares an IP address with the IP address entries of a certificate. */
const firstVersionWithIpMatching = 15;

type CertificateCheckInput = {
  readonly certificates: Certificates;
  /** The time at which the certificates must be valid. */
  readonly at: Date;
  readonly locateKey: LocateKey;
};

export function listCertificateFindings(
  { spec, layout }: RegionContext,
  { certificates, at, locateKey }: CertificateCheckInput,
): Message[] {
  const authorities = listAuthorities(certificates);
  return spec.nodes.flatMap((node, i) => {
    const found = getOwn(certificates, node.name);
    if (node.tls === undefined || found === undefined) return [];
    const names = listCertificateNames(spec, node);
    const file = node.tls.cert;
    const comparesNamesOnly = layout.version < firstVersionWithIpMatching;
    return findCertificateProblems(found, { names, authorities, at, comparesNamesOnly }).map((because): Message => ({
      code: 'CERTIFICATE_UNUSABLE',
      host: node.name,
      file: `${file} (${locateKey(`nodes[${String(i)}].tls.cert`)})`,
      because,
      names: names.join(', '),
    }));
  });
}

const expiryNoticeMs = 30 * 86_400_000;

/**
 * Returns CERTIFICATE_EXPIRES for each node whose chain ends soon. Of a certificate that cfha is about to issue, only the CA
 * counts.
 */
export function listExpiryNotes(certificates: Certificates, at: Date): Message[] {
  const authorities = listAuthorities(certificates);
  return Object.entries(certificates).flatMap(([host, found]): Message[] => {
    const first = found && findEarliestExpiry(found.pem || found.ca, authorities);
    if (first === undefined || first.expiry.getTime() - at.getTime() > expiryNoticeMs) return [];
    const what = describeExpiring({ ...first, isAuthority: first.isAuthority || found?.pem === '' });
    return [{ code: 'CERTIFICATE_EXPIRES', host, what, date: first.expiry.toISOString().slice(0, 10) }];
  });
}

/**
 * Returns CA_ELSEWHERE if a node has a CA certificate, but the CA's folder is missing on the host that runs cfha. A new
 * CA would lock out the clients that trust the existing CA.
 */
export function listMissingCaFindings(
  { spec, layout }: RegionContext,
  certificates: Certificates,
  { hosts }: Facts,
): Message[] {
  const [host] =
    Object.entries(hosts).find(([, { files }]) => getOwn(files, authorityFilePath(layout)) !== undefined) ?? [];
  if (spec.tls === undefined || Object.keys(certificates).length > 0 || host === undefined) return [];
  return [{ code: 'CA_ELSEWHERE', host, folder: authorityFolderPath(spec, '') }];
}
