// Writes the log file of cfha, and hides secrets in texts. The package winston is loaded only when a log file is opened. Only the secrets
// that are passed to `openLogFile` are masked.
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { cleanLine, cleanLines } from './foreign-text.ts';

export type Log = {
  write: (message: string, details?: Readonly<Record<string, unknown>>) => void;
  close: () => Promise<void>;
};

/** A log that discards its entries. */
export const discardingLog: Log = { write: () => undefined, close: () => Promise.resolve() };

/**
 * The source of a regular expression that matches the name of a setting with a secret, such as `passwd` and `AWS_SECRET_ACCESS_KEY`.
 * Settings that name a file or an authentication method do not match, because their values are not secret. Each repetition in the
 * expression has an upper limit, so that no input makes the match slow.
 */
export const secretNamePattern = String.raw`[\w.-]{0,40}(?:passw|pass\b|passphrase|secret|token|credential|community|(?:api|access|private)[_-]?key)[\w-]{0,40}(?![\w-])(?<!file|script|path|_auth|_encryption|_method)`;

export const isSecretName = (name: string): boolean => new RegExp(`${secretNamePattern}$`, 'i').test(name);

/** Returns the value of a setting, with `(not shown)` instead of a secret. */
export function hideSecretsInSetting(name: string, value: string): string {
  if (isSecretName(name)) return '(not shown)';
  return value.replace(
    new RegExp(String.raw`(${secretNamePattern})\s*=\s*('(\\[^]|[^'\\])*'|\S+)`, 'gi'),
    '$1=(not shown)',
  );
}

/** Returns a command's arguments, with `(not shown)` as the value of each `NAME=VALUE` whose name marks a secret. */
export function hideSecretArguments(argv: readonly string[]): readonly string[] {
  return argv.map((word) => {
    const [, name] = /^([\w.-]+)=./s.exec(word) ?? [];
    return name !== undefined && isSecretName(name) ? `${name}=(not shown)` : word;
  });
}

/** The length of the shortest secret that is masked. A shorter secret would also match parts of ordinary words. */
const minSecretLength = 4;

/** Replaces the secrets in a text by ***, in every form in which programs print them. */
export function maskSecrets(text: string, secrets: readonly string[]): string {
  return listEncodedSecrets(secrets).reduce((rest, form) => rest.replaceAll(form, '***'), text);
}

/**
 * Returns every form in which a secret may be printed: unchanged, without control characters, and split into lines. Each form is also
 * returned as escaped for shells, SQL, JSON, XML and URLs. The longest form comes first.
 */
function listEncodedSecrets(secrets: readonly string[]): readonly string[] {
  const plain = secrets.flatMap((secret) => [
    secret,
    cleanLines(secret),
    cleanLine(secret, secret.length),
    ...secret.split(/[\r\n]+/),
  ]);
  const all = plain.flatMap((secret) => [secret, ...secretEncodings.map((encode) => encode(secret))]);
  return [...new Set(all)].filter(({ length }) => length >= minSecretLength).sort((a, b) => b.length - a.length);
}

type SecretEncoding = (secret: string) => string;

const secretEncodings: readonly SecretEncoding[] = [
  (secret) => secret.replaceAll("'", `'\\''`),
  (secret) => secret.replaceAll("'", "''"),
  (secret) => secret.replaceAll(/['\\]/g, '$&$&'),
  (secret) => secret.replaceAll(/['\\]/g, '\\$&'),
  (secret) => secret.replaceAll(/[:\\]/g, '\\$&'), // passwd files of libpq
  (secret) => JSON.stringify(secret).slice(1, -1),
  (secret) => encodeURIComponent(secret.replaceAll(/\p{Cs}/gu, '\ufffd')),
  (secret) => secret.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;'),
  (secret) => secret.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll("'", '&apos;'),
];

/**
 * Returns a function that copies a value with all secrets masked. Secrets are masked before the value is converted to JSON, because the
 * conversion would change their form.
 */
function createMasker(secrets: readonly string[]): (value: unknown) => unknown {
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return cleanLines(maskSecrets(value, secrets));
    if (Array.isArray(value)) return value.map(copy);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [maskSecrets(name, secrets), copy(one)]));
  };
  return copy;
}

/**
 * Opens a log that appends JSON lines to a file. If the file cannot be written, the log discards the entries, because a missing log must
 * not stop cfha.
 */
export async function openLogFile(path: string, secrets: readonly string[]): Promise<Log> {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o750 });
  } catch {
    return discardingLog;
  }
  const copy = createMasker(secrets);
  const { createLogger, format, transports } = await import('winston');
  const file = new transports.File({ filename: path, options: { flags: 'a', mode: 0o640 } });
  file.on('error', () => undefined);
  const logger = createLogger({
    format: format.combine(
      format.timestamp(),
      format.printf((info) => JSON.stringify(copy(info))),
    ),
    // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- the rule objects to winston's own types
    transports: [file],
  });
  logger.on('error', () => undefined);
  return {
    write: (message, details) => void logger.info(message, details),
    close: () =>
      new Promise((resolve) => {
        file.once('finish', () => resolve());
        logger.end();
        setTimeout(resolve, 1000).unref();
      }),
  };
}
