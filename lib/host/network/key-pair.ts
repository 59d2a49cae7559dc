// Checks a certificate and its private key. Node.js itself ignores empty PEM data, and OpenSSL's errors do not name the
// cause.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { hasCertificate } from './named-ca.ts';

/** Returns why the two texts cannot be used for TLS; undefined if they can. */
export function findKeyPairProblem(cert: string, key: string): string | undefined {
  if (!hasCertificate(cert)) return 'there is no certificate in PEM form';
  try {
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
      return 'the key does not belong to the certificate';
    createSecureContext({ cert, key });
    return undefined;
  } catch (error) {
    return (
      findKeyFormProblem(key) ??
      `the certificate or the key is unusable (${error instanceof Error ? error.message : String(error)})`
    );
  }
}

/** Returns a problem if the text has no private key, or an encrypted one. */
export function findKeyFormProblem(pem: string): string | undefined {
  if (!/-----BEGIN (?!OPENSSH)[A-Z ]*PRIVATE KEY-----/.test(pem)) return 'there is no private key in PEM form';
  return /\bENCRYPTED\b/.test(pem) ? 'the private key cannot be read without a passphrase' : undefined;
}
