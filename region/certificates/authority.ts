// The region's own certificate authority (CA), for `tls: { issue: internal }`. The CA is a folder next to the region
// file, on the administrator's host. The folder contains ca.crt (for clients), ca.key, and NODE.pem with the
// certificate and the private key of each node.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { createTemporaryDirectory, removeOwnDirectory } from '../../lib/host/files/directories.ts';
import { exists, makeDirectory, readFileOwner, replaceFile } from '../../lib/host/files/disk.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { isAddress } from '../../lib/host/network/address.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { localExec } from '../../lib/host/processes/spawn.ts';
import { describeSystemError } from '../../lib/host/system-error.ts';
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
database = index
new_certs_dir = .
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

/** Returns the time `days` after `ms` in the format of `openssl ca`: YYYYMMDDHHMMSSZ. */
const formatOpensslTime = (ms: number, days: number): string =>
  new Date(ms + days * dayMs).toISOString().replaceAll(/[-:T]|\.\d+/g, '');

export type IssueResult = { readonly certificates: Certificates } | { readonly failed: string };

/**
 * Issues a certificate for each node that needs one, or for all nodes if `renew` is true. Creates the CA if there is
 * none.
 */
export async function issueCertificates(spec: RegionSpec, folder: string, renew = false): Promise<IssueResult> {
  const issued = readIssuedCertificates(spec, folder);
  const nodes = renew ? spec.nodes.map(({ name }) => name) : findNodesNeedingCertificate(spec, issued);
  if (nodes.length === 0) return { certificates: issued };
  try {
    await issueInFolder(spec, authorityFolderPath(spec, folder), nodes);
  } catch (error) {
    const failed = error instanceof OperationalError ? error.message : describeSystemError(error);
    if (failed === undefined) throw error;
    return { failed };
  }
  return { certificates: readIssuedCertificates(spec, folder) };
}

async function issueInFolder(spec: RegionSpec, folder: string, nodes: readonly string[]): Promise<void> {
  const owner = getOwnIdentity();
  makeDirectory(folder, { ...(readFileOwner(folder) ?? owner), mode: 0o700 });
  const work = createTemporaryDirectory(join(folder, 'new.'), { ...owner, mode: 0o700 });
  const write = (file: string, text: string): void => replaceFile(file, text, { ...owner, mode: 0o600 });
  try {
    write(join(work, 'config'), formatOpensslConfig(spec));
    write(join(work, 'index'), '');
    if (!exists(join(folder, 'ca.crt'))) {
      const signing = ['-selfsign', '-keyfile', 'key', '-extensions', 'authority'];
      const { key, certificate } = await issue(work, `cfha region ${spec.region}`, authorityValidDays, signing);
      write(join(folder, 'ca.key'), key);
      write(join(folder, 'ca.crt'), certificate);
    }
    for (const node of nodes) {
      const signing = ['-cert', '../ca.crt', '-keyfile', '../ca.key', '-extensions', `node-${node}`];
      const { key, certificate } = await issue(work, node, certificateValidDays, signing);
      write(join(folder, `${node}.pem`), `${certificate}${key}`);
    }
  } finally {
    removeOwnDirectory(work);
  }
}

/**
 * Works with OpenSSL 1.1.1 and later. Certificates are backdated, because the clock of a node may be behind; `openssl
 * x509` cannot do that.
 */
async function issue(work: string, name: string, days: number, signing: readonly string[]) {
  const openssl = async (verb: string, ...words: readonly string[]): Promise<string> => {
    const argv = ['openssl', verb, '-config', 'config', ...words] as const;
    const { code, stdout, stderr, failure } = await localExec({ argv, cwd: work, timeoutMs: 60_000 });
    if (code === 0) return stdout;
    throw new OperationalError(
      stderr.trim().split('\n').slice(-3).join('; ') || `openssl: ${failure ?? 'no error message'}`,
    );
  };
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', 'key'];
  await openssl('req', '-new', ...newKey, '-subj', `/CN=${name}`, '-out', 'request');
  const nowMs = timeOfDayMs();
  const times = ['-startdate', formatOpensslTime(nowMs, -1), '-enddate', formatOpensslTime(nowMs, days)];
  const certificate = await openssl(
    'ca',
    '-batch',
    '-notext',
    '-name',
    'region',
    ...times,
    '-in',
    'request',
    ...signing,
  );
  return { key: readFileSync(join(work, 'key'), 'utf8'), certificate };
}
