// Writes the log file of cfha, and hides secrets in texts. The package winston is loaded only when a log file is
// opened.
import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { cleanLine, cleanLines } from './foreign-text.ts';
import { maskSecretForms } from './secrets/forms.ts';
import { isSecretName } from './secrets/names.ts';

export type Log = {
  write: (message: string, details?: Readonly<Record<string, unknown>>) => void;
  close: () => Promise<void>;
};

export const discardingLog: Log = { write: () => undefined, close: () => Promise.resolve() };

/** Returns the value of a setting, with `(not shown)` instead of each secret. */
export function hideSecretsInSetting(name: string, value: string): string {
  if (isSecretName(name)) return '(not shown)';
  // The word in front tells the patterns that the value is not a line of a file.
  const masked = maskSecretForms(`setting ${value}`).slice('setting '.length);
  return masked === value ? value : masked.replaceAll('***', '(not shown)');
}

/** Returns a command's arguments, with `(not shown)` instead of each secret in an argument of the form `NAME=VALUE`. */
export function hideSecretArguments(argv: readonly string[]): readonly string[] {
  return argv.map((word) => {
    const [, name, value = ''] = /^([\w.-]+)=(.+)/s.exec(word) ?? [];
    return name === undefined ? word : `${name}=${hideSecretsInSetting(name, value)}`;
  });
}

/** The length of the shortest secret that is masked. A shorter secret would also match parts of ordinary words. */
const minSecretLength = 4;

/** Replaces the secrets in a text by ***, in every form in which programs print them. */
export function maskSecrets(text: string, secrets: readonly string[]): string {
  return listEncodedSecrets(secrets).reduce((rest, form) => rest.replaceAll(form, '***'), text);
}

/** Returns the text without the `known` secrets, and without anything that has the form of a secret. */
export function redactSecrets(text: string, known: readonly string[]): string {
  // A known secret may be a word that announces another secret, such as `password`. Those are masked last.
  const unlikeNames = known.filter((secret) => !/^\w+$/.test(secret));
  return maskSecrets(maskSecretForms(maskSecrets(text, unlikeNames)), known);
}

/**
 * Returns every form in which a secret may be printed: unchanged, without control characters, and split into lines.
 * Each form is also returned as escaped for shells, SQL, JSON, XML and URLs. The longest form comes first.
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
 * Returns a function that copies a value with all secrets masked. Secrets are masked before the value is converted to
 * JSON, because the conversion would change their form.
 */
function createMasker(secrets: readonly string[]): (value: unknown) => unknown {
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return cleanLines(redactSecrets(value, secrets));
    if (Array.isArray(value)) return value.map(copy);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [maskSecrets(name, secrets), copy(one)]));
  };
  return copy;
}

/**
 * Opens a log that appends JSON lines to a file. If the file cannot be written, returns `discardingLog`, because a
 * missing log must not stop cfha.
 */
export async function openLogFile(path: string, secrets: readonly string[]): Promise<Log> {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o750 });
    appendFileSync(path, '', { mode: 0o640 });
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
