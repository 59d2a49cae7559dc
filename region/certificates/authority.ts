// The region's own certificate authority (CA), for `tls: { issue: internal }`. The CA is a folder next to the region
// file, on the administrator's host. The folder contains ca.crt (for clients), ca.key, and NODE.pem with the
// certificate and the private key of each node.
import { join } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { isAddress } from '../../lib/host/network/address.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { localExec } from '../../lib/host/processes/local.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionSpec } from '../file/schema.ts';
import { hasOtherHostName, listCertificateNames, findCertificateProblems, type Certificates } from './certificate.ts';

export const authorityFolderPath = (spec: RegionSpec, folder: string): string => join(folder, `${spec.region}-tls`);

/**
 * Returns the nodes' certificates from the CA's folder; none if there is no CA. `pem` is empty for a node whose
 * certificate is not issued yet.
 */
export function readIssuedCertificates(spec: RegionSpec, folder: string): Certificates {
  const text = (name: string): string | undefined => {
    const read = readSmallFile(join(authorityFolderPath(spec, folder), name));
    return 'text' in read ? read.text : undefined;
  };
  const ca = text('ca.crt');
  if (ca === undefined) return {};
  return Object.fromEntries(spec.nodes.map(({ name }) => [name, { ca, pem: text(`${name}.pem`) ?? '' }]));
}

const dayMs = 86_400_000;
/** A run of cfha bootstrap that applies changes also renews a certificate that expires within this number of days. */
const renewBeforeExpiryDays = 30;
/**
 * Days from issue to expiry. Certificates are backdated by one day, so they are valid for 825 days in total. Apple's
 * TLS clients refuse a longer validity: https://support.apple.com/en-us/103769
 */
const certificateValidDays = 824;
const authorityValidDays = 20 * 365;

/**
 * Returns the nodes whose certificate is missing, expires soon, lacks a name or address, has a removed name, or is
 * invalid for another reason.
 */
export function findNodesNeedingCertificate(spec: RegionSpec, issued: Certificates): string[] {
  const at = new Date(timeOfDayMs() + renewBeforeExpiryDays * dayMs);
  return spec.nodes.flatMap((node) => {
    const found = getOwn(issued, node.name);
    const wanted = { names: listCertificateNames(spec, node), authorities: [found?.ca ?? ''], at };
    if (found === undefined) return [node.name];
    return hasOtherHostName(found, wanted.names) || findCertificateProblems(found, wanted).length > 0
      ? [node.name]
      : [];
  });
}

// The script works with OpenSSL 1.1.1 and later. Certificates are backdated, because the clock of a node may be behind.
// The script uses `openssl ca`, because `openssl x509` cannot backdate a certificate.
const issueScript = `umask 077
folder=$1 region=$2 from=$3 until=$4 until_ca=$5; shift 5
mkdir -p -- "$folder"
chmod 0700 -- "$folder"
cd -- "$folder" || exit 1
work=$(mktemp -d ./new.XXXXXX)
trap 'rm -rf -- "$work"' EXIT
export work
cat >"$work/config"
: >"$work/index"
issue() {
  file=$work/$1 name=$2 end=$3; shift 3
  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -config "$work/config" -subj "/CN=$name" -keyout "$file.key" -out "$file.csr"
  openssl ca -batch -notext -config "$work/config" -name region -startdate "$from" -enddate "$end" -in "$file.csr" -out "$file.crt" "$@"
}
if [ ! -e ca.crt ]; then
  issue ca "cfha region $region" "$until_ca" -selfsign -keyfile "$work/ca.key" -extensions authority
  mv -f -- "$work/ca.key" ca.key
  mv -f -- "$work/ca.crt" ca.crt
fi
for node; do
  issue "node-$node" "$node" "$until" -cert ca.crt -keyfile ca.key -extensions "node-$node"
  cat "$work/node-$node.crt" "$work/node-$node.key" >"$work/pem"
  mv -f -- "$work/pem" "$node.pem"
done`;

/**
 * Lists an IP address also as a DNS name, because libpq 14 and earlier compare an address only with the DNS names of a
 * certificate.
 */
const formatAlternativeNames = (name: string): string => (isAddress(name) ? `IP:${name}, DNS:${name}` : `DNS:${name}`);

function formatOpensslConfig(spec: RegionSpec): string {
  const nodes = spec.nodes.map(
    (node) => `[node-${node.name}]
basicConstraints = critical, CA:false
extendedKeyUsage = serverAuth
subjectKeyIdentifier = hash
authorityKeyIdentifier = keyid
subjectAltName = ${listCertificateNames(spec, node).map(formatAlternativeNames).join(', ')}
`,
  );
  return `[req]
distinguished_name = subject
[subject]
[region]
database = $ENV::work/index
new_certs_dir = $ENV::work
default_md = sha256
policy = policy
unique_subject = no
rand_serial = yes
[policy]
commonName = supplied
[authority]
basicConstraints = critical, CA:true, pathlen:0
keyUsage = critical, keyCertSign, cRLSign
subjectKeyIdentifier = hash
${nodes.join('')}`;
}

/** Returns the time `days` from now in the format of `openssl ca`: YYYYMMDDHHMMSSZ. */
const formatOpensslTime = (days: number): string =>
  new Date(timeOfDayMs() + days * dayMs).toISOString().replaceAll(/[-:T]|\.\d+/g, '');

export type IssueResult = { readonly certificates: Certificates } | { readonly failed: string };

/**
 * Issues a certificate for each node that needs one, or for all nodes if `renew` is true. Creates the CA if there is
 * none.
 */
export async function issueCertificates(spec: RegionSpec, folder: string, renew = false): Promise<IssueResult> {
  const issued = readIssuedCertificates(spec, folder);
  const nodes = renew ? spec.nodes.map(({ name }) => name) : findNodesNeedingCertificate(spec, issued);
  if (nodes.length === 0) return { certificates: issued };
  const times = [-1, certificateValidDays, authorityValidDays].map(formatOpensslTime);
  const argv: Argv = [
    'sh',
    '-euc',
    issueScript,
    'issue',
    authorityFolderPath(spec, folder),
    spec.region,
    ...times,
    ...nodes,
  ];
  const { code, stderr, failure } = await localExec({ argv, input: formatOpensslConfig(spec), timeoutMs: 60_000 });
  if (code !== 0) return { failed: stderr.trim().split('\n').slice(-3).join('; ') || (failure ?? 'no error message') };
  return { certificates: readIssuedCertificates(spec, folder) };
}
