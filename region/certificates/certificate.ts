// Checks a server's certificate as libpq does with sslmode=verify-full.
// https://www.postgresql.org/docs/current/libpq-ssl.html#LIBQ-SSL-CERTIFICATES
import { createPrivateKey, type X509Certificate, type KeyObject } from 'node:crypto';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import {
  findChainExpiry,
  isIssuedBy,
  parseCertificates,
  type ChainExpiry,
} from '../../lib/host/network/certificate-chain.ts';
import { listMovingAddresses } from '../inventory/virtual-ips.ts';
import { isAddress } from '../../lib/host/network/address.ts';
import { findKeyFormProblem } from '../../lib/host/network/key-pair.ts';
import type { Node, RegionSpec } from '../file/schema.ts';

/** The TLS files of a node, as text in PEM form. */
export type NodeCertificate = {
  readonly ca: string;
  /**
   * The certificate, the intermediate CAs and the private key. All three are in one file, so PostgreSQL never reads a
   * key without the matching certificate.
   */
  readonly pem: string;
};

/** The TLS files by the name of the node. A node without a certificate has no entry. */
export type Certificates = Readonly<Record<string, NodeCertificate | undefined>>;

/**
 * Returns the names and addresses at which clients and standbys reach the node. The virtual IPs are included, because
 * they can move to any node.
 */
export function listCertificateNames(spec: RegionSpec, { name, address, second_address: second }: Node): string[] {
  const own = second === undefined ? [name, address] : [name, address, second];
  return [...new Set([...own, ...listMovingAddresses(spec), ...(spec.tls?.names ?? [])])];
}

/** Whether a certificate is valid for a host name other than `names`. */
export function hasOtherHostName({ pem }: NodeCertificate, names: readonly string[]): boolean {
  const entries = parseCertificates(pem)[0]?.subjectAltName?.split(', ') ?? [];
  const present = entries.flatMap((entry) => /^DNS:(.*)/.exec(entry)?.[1] ?? []);
  return present.some((name) => !isAddress(name) && !names.some((one) => one.toLowerCase() === name.toLowerCase()));
}

type CertificateRequirements = {
  readonly names: readonly string[];
  /**
   * The CA files of all nodes. The certificate must be valid under each of them, because each standby verifies the
   * primary's certificate with its own CA file.
   */
  readonly authorities: readonly string[];
  readonly at: Date;
  /**
   * Whether IP addresses must also be listed as DNS names. libpq 14 and earlier compare an address only with DNS names.
   */
  readonly comparesNamesOnly?: boolean;
};

/** Returns each reason why clients would refuse the certificate, or the server could not load it. */
export function findCertificateProblems({ pem }: NodeCertificate, wanted: CertificateRequirements): string[] {
  const [certificate, ...intermediate] = parseCertificates(pem);
  if (certificate === undefined) return ['the file has no certificate in PEM form'];
  const key = parsePrivateKey(pem);
  return [
    ...(key === undefined ? [findKeyFormProblem(pem) ?? 'the private key is damaged'] : []),
    ...(key === undefined || certificate.checkPrivateKey(key)
      ? []
      : ['the private key belongs to another certificate']),
    ...findValidityProblems(certificate, wanted.at),
    ...(wanted.authorities.every((ca) =>
      isTrusted(certificate, { intermediate, roots: parseCertificates(ca), at: wanted.at }),
    )
      ? []
      : [describeDistrust(pem, wanted)]),
    ...findKeyUsageProblems(certificate),
    ...findNameProblems(certificate, wanted),
  ];
}

function parsePrivateKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*/.exec(pem)?.[0] ?? '');
  } catch {
    return undefined;
  }
}

/** Returns the distinct CA files of all nodes. */
export const listAuthorities = (certificates: Certificates): string[] => [
  ...new Set(Object.values(certificates).flatMap((one) => one?.ca ?? [])),
];

/**
 * Returns when a certificate is first refused under one of the CA files; undefined if the certificate cannot be parsed.
 */
export function findEarliestExpiry(pem: string, authorities: readonly string[]): ChainExpiry | undefined {
  return authorities
    .flatMap((ca) => findChainExpiry(pem, ca) ?? [])
    .toSorted((a, b) => a.expiry.getTime() - b.expiry.getTime())[0];
}

export const describeExpiring = ({ isAuthority, subject }: ChainExpiry): string =>
  isAuthority ? `the CA "${cleanLine(subject)}"` : 'the certificate';

function describeDistrust(pem: string, { authorities, at }: CertificateRequirements): string {
  const first = findEarliestExpiry(pem, authorities);
  return first?.isAuthority === true && first.expiry < at
    ? `${describeExpiring(first)} expired on ${formatDate(first.expiry)}`
    : 'the CA has not signed the certificate';
}

const formatDate = (date: Date): string => date.toISOString().slice(0, 10);

function findValidityProblems({ validFromDate: from, validToDate: to }: X509Certificate, at: Date): string[] {
  if (at < from) return [`the certificate is not valid before ${formatDate(from)}`];
  return at > to ? [`the certificate expired on ${formatDate(to)}`] : [];
}

type TrustContext = {
  readonly intermediate: readonly X509Certificate[];
  readonly roots: readonly X509Certificate[];
  readonly at: Date;
};

/**
 * Whether a chain of issuers leads to a root certificate in `roots`. libpq accepts only a chain that ends with a
 * self-signed certificate.
 */
function isTrusted(certificate: X509Certificate, chain: TrustContext, depth = 0): boolean {
  const { intermediate, roots, at } = chain;
  if (isIssuedBy(certificate, certificate))
    return roots.some((root) => root.fingerprint256 === certificate.fingerprint256);
  const issuer = [...roots, ...intermediate].find(
    (one) => one.ca && isIssuedBy(certificate, one) && findValidityProblems(one, at).length === 0,
  );
  return issuer !== undefined && depth < 10 && isTrusted(issuer, chain, depth + 1);
}

const serverAuthOid = '1.3.6.1.5.5.7.3.1';

function findKeyUsageProblems({ keyUsage }: X509Certificate): string[] {
  // @types/node declares a string, but Node returns the list of extended key usages, or undefined.
  const usages = keyUsage as readonly string[] | undefined;
  return usages === undefined || usages.includes(serverAuthOid)
    ? []
    : ['the certificate is not issued for servers (serverAuth)'];
}

function findNameProblems(
  certificate: X509Certificate,
  { names, comparesNamesOnly }: CertificateRequirements,
): string[] {
  const hasName = (name: string): boolean => certificate.checkHost(name) !== undefined;
  const addresses = names.filter(isAddress);
  const lacking = [
    ...names.filter((name) => !isAddress(name) && !hasName(name)),
    ...addresses.filter((address) => certificate.checkIP(address) === undefined),
  ];
  const unnamed = comparesNamesOnly === true ? addresses.filter((address) => !hasName(address)) : [];
  return [
    ...(lacking.length === 0 ? [] : [`the certificate lacks ${lacking.join(', ')}`]),
    ...(unnamed.length === 0
      ? []
      : [
          `the certificate lacks ${unnamed.join(', ')} as DNS names: clients before PostgreSQL 15 compare an IP address only with DNS names`,
        ]),
  ];
}
