// Collects what opens the repositories of a region file: the encryption key, the secret of S3, and the CA certificate.
import { findValueAt, formatKeyPath, type Problem } from '../../lib/config-file/yaml-file.ts';
import { readSmallFile, resolveConfiguredPath } from '../../lib/host/files/transfer.ts';
import { repositoryKeyPaths, type KeyPath } from '../file/secret-paths.ts';

/** A value is empty if the region file lacks its key. */
export type Credentials = Readonly<Record<'key' | 'secretKey' | 'ca', string>>;
export type CredentialsByUse = Readonly<Partial<Record<keyof typeof repositoryKeyPaths, Credentials>>>;

type Input = { readonly file: unknown; readonly folder: string; readonly getSecret: (path: KeyPath) => string };

/** Returns no `repositories` for a file that has none. */
export function readCredentials(input: Input): { repositories?: CredentialsByUse } | { problem: Problem } {
  const found: [string, Credentials][] = [];
  for (const [use, path] of Object.entries(repositoryKeyPaths)) {
    if (findValueAt(input.file, path) === undefined) continue;
    const ca = readAuthorities(input, [...path, 's3', 'ca']);
    if (typeof ca !== 'string') return { problem: ca };
    // pgBackRest drops the blanks around a value.
    const read = (...names: KeyPath): string => input.getSecret([...path, ...names]).trim();
    found.push([use, { key: read('key'), secretKey: read('s3', 'secret_key'), ca }]);
  }
  return found.length === 0 ? {} : { repositories: Object.fromEntries(found) };
}

/** Returns only the certificates, so that a private key in the same file stays on this host. */
function readAuthorities({ file, folder }: Input, path: KeyPath): string | Problem {
  const name = findValueAt(file, path);
  if (typeof name !== 'string') return '';
  const read = readSmallFile(resolveConfiguredPath(folder, name));
  const refuse = (fault: string): Problem => ({
    path: formatKeyPath(path),
    given: `"${name}", which ${fault}`,
    expected: 'a readable PEM file',
  });
  if ('problem' in read) return refuse(read.problem);
  const certificates = read.text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return certificates === null ? refuse('has no certificate') : `${certificates.join('\n')}\n`;
}

export const listRepositorySecrets = (all: CredentialsByUse = {}): readonly string[] =>
  Object.values(all).flatMap(({ key, secretKey }) => [key, secretKey]);
