// Reads the TLS certificate of the endpoint from its files, and reloads it when the files change.
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { findKeyPairProblem } from '../../lib/host/network/key-pair.ts';
import { hasCertificate } from '../../lib/host/network/named-ca.ts';

/** The paths of the PEM files. A path is empty if its option is not set. */
export type TlsFiles = {
  readonly tlsCert: string;
  /** If this path is empty, the key is read from the certificate's file. */
  readonly tlsKey: string;
  readonly tlsClientCa: string;
};

/** The contents of the PEM files. If `ca` is set, a client must present a certificate signed by that CA. */
export type TlsIdentity = { readonly cert: string; readonly key: string; readonly ca?: string };

type TlsReadResult = { readonly identity?: TlsIdentity } | { readonly problem: string };

/** Returns the TLS options that are set, each with its path. */
export function listTlsOptions({ tlsCert, tlsKey, tlsClientCa }: TlsFiles): [option: string, path: string][] {
  const all = { '--tls-cert': tlsCert, '--tls-key': tlsKey, '--tls-client-ca': tlsClientCa };
  return Object.entries(all).filter(([, path]) => path !== '');
}

/** Returns the first invalid option and its expected value; undefined if all are valid. */
export function findInvalidTlsOption(files: TlsFiles): string | undefined {
  for (const [option, path] of listTlsOptions(files)) {
    if (files.tlsCert === '') return `${option} needs --tls-cert`;
    if (!path.startsWith('/')) return `${option} must be an absolute path`;
  }
  return undefined;
}

/**
 * Returns the certificate, key and CA, or the reason why OpenSSL cannot use the files. Without `tlsCert` the result is
 * empty.
 */
export function readTlsIdentity(files: TlsFiles): TlsReadResult {
  const texts = new Map<string, string>();
  for (const [option, path] of listTlsOptions(files)) {
    const read = readSmallFile(path);
    if ('problem' in read) return { problem: `${option} ${path} ${read.problem}` };
    texts.set(option, read.text);
  }
  const { '--tls-cert': cert, '--tls-key': key, '--tls-client-ca': ca } = Object.fromEntries(texts);
  if (cert === undefined) return {};
  const identity = { cert, key: key ?? cert, ...(ca !== undefined && { ca }) };
  const error = findTlsError(identity);
  return error === undefined ? { identity } : { problem: `${listTlsOptions(files).flat().join(' ')}: ${error}` };
}

/** Returns why the certificate, key or CA is unusable. With an empty `ca`, Node.js would trust every public CA. */
function findTlsError({ cert, key, ca }: TlsIdentity): string | undefined {
  return ca === undefined || hasCertificate(ca)
    ? findKeyPairProblem(cert, key)
    : 'the CA has no certificate in PEM form';
}

const reloadIntervalMs = 5000;

/** Reads the files every 5 s, and calls `renew` whenever the result of `readTlsIdentity` has changed. */
export function watchTlsFiles(files: TlsFiles, first: TlsReadResult, renew: (read: TlsReadResult) => void): void {
  let last = JSON.stringify(first);
  setInterval(() => {
    const read = readTlsIdentity(files);
    if (JSON.stringify(read) !== last) renew(read);
    last = JSON.stringify(read);
  }, reloadIntervalMs).unref();
}
