// Findings about the certificates of the nodes. Certificates that cfha issues are correct, so only those of an administrator are judged.
import { authorityFolderPath } from '../../certificates/authority.ts';
import { listCertificateNames, findCertificateProblems, type Certificates } from '../../certificates/certificate.ts';
import type { RegionContext } from '../../context.ts';
import { authorityFilePath } from '../../inventory/paths.ts';
import type { Facts } from '../../look/facts.ts';
import type { LocateKey } from './settings/settings.ts';
import type { Message } from '../../messages/messages.ts';

/** From this version on, libpq compares an address with the addresses of a certificate. */
const comparesAddressesSince = 15;

type CertificateCheck = {
  readonly certificates: Certificates;
  /** The time at which the certificates must be valid. */
  readonly at: Date;
  readonly locateKey: LocateKey;
};

export function certificateFindings(
  { spec, layout }: RegionContext,
  { certificates, at, locateKey }: CertificateCheck,
): Message[] {
  const authorities = [...new Set(Object.values(certificates).flatMap((one) => one?.ca ?? []))];
  return spec.nodes.flatMap((node, i) => {
    const found = certificates[node.name];
    if (node.tls === undefined || found === undefined) return [];
    const [names, file] = [listCertificateNames(spec, node), node.tls.cert];
    const comparesNamesOnly = layout.version < comparesAddressesSince;
    return findCertificateProblems(found, { names, authorities, at, comparesNamesOnly }).map((because): Message => ({
      code: 'CERTIFICATE_UNUSABLE',
      host: node.name,
      file: `${file} (${locateKey(`nodes[${String(i)}].tls.cert`)})`,
      because,
      names: names.join(', '),
    }));
  });
}

/** A second CA would lock out the clients that trust the first one. */
export function authorityFindings(
  { spec, layout }: RegionContext,
  certificates: Certificates,
  { hosts }: Facts,
): Message[] {
  const [host] = Object.entries(hosts).find(([, { files }]) => files[authorityFilePath(layout)] !== undefined) ?? [];
  if (spec.tls === undefined || Object.keys(certificates).length > 0 || host === undefined) return [];
  return [{ code: 'CA_ELSEWHERE', host, folder: authorityFolderPath(spec, '') }];
}
