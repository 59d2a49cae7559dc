// Follows a server's certificate to its CA, as a client does. A client refuses the server once any certificate on that
// path has expired.
import { X509Certificate } from 'node:crypto';

export type ChainExpiry = {
  readonly expiry: Date;
  /** The subject of the certificate that expires first, on one line. */
  readonly subject: string;
  /** False if that certificate is the server's own. */
  readonly isAuthority: boolean;
};

/** Returns all certificates of a PEM text in their order; none if one of them cannot be read. */
export function parseCertificates(pem: string): readonly X509Certificate[] {
  try {
    const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/**
 * A path of issuers from the server's certificate to `last`. `earliest` is the certificate on it that expires first.
 */
type Path = { readonly last: X509Certificate; readonly earliest: X509Certificate };

/** Returns the longest-lived path to each certificate that can be reached, the longest-lived first. */
function listPaths(own: X509Certificate, issuers: readonly X509Certificate[]): readonly Path[] {
  const unvisited = new Set(issuers);
  const open: Path[] = [{ last: own, earliest: own }];
  const paths: Path[] = [];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    paths.push(path);
    for (const last of unvisited) {
      if (!isIssuedBy(path.last, last)) continue;
      unvisited.delete(last);
      open.push({ last, earliest: last.validToDate < path.earliest.validToDate ? last : path.earliest });
    }
    open.sort((a, b) => a.earliest.validToDate.getTime() - b.earliest.validToDate.getTime());
  }
  return paths;
}

/**
 * Returns the earliest expiry on the path from the first certificate of `chainPem` to its root CA; undefined if that
 * certificate cannot be read. Of several paths the longest-lived counts, among those to a root of `authoritiesPem` if
 * there is one.
 */
export function findChainExpiry(chainPem: string, authoritiesPem = ''): ChainExpiry | undefined {
  const [own, ...sent] = parseCertificates(chainPem);
  if (own === undefined) return undefined;
  const trusted = parseCertificates(authoritiesPem);
  const issuers = [...trusted, ...sent];
  const paths = listPaths(own, issuers);
  const isRoot = ({ last }: Path) => isIssuedBy(last, last);
  const path =
    paths.find((one) => isRoot(one) && trusted.includes(one.last)) ??
    paths.find((one) => isRoot(one) || !issuers.some((issuer) => isIssuedBy(one.last, issuer)));
  const earliest = path?.earliest ?? own;
  return { expiry: earliest.validToDate, subject: formatSubject(earliest), isAuthority: earliest !== own };
}

/** Node gives no subject for a certificate that has only alternative names. */
const formatSubject = ({ subject = '' }: { readonly subject?: string }): string => subject.replaceAll('\n', ', ');
