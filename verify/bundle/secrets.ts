// Removes secrets from the texts of a report: the known secret values, and any text that looks like a secret. No function here does I/O.
import { maskSecrets, secretNamePattern } from '../../lib/host/log.ts';
import { decodeEntities } from '../../lib/pacemaker/cib/xml-parser.ts';

const mask = '***';

/** Matches a timeout in corosync.conf, such as `token: 3000`, which is not a secret. */
const corosyncTokenPattern = String.raw`token\w{0,40}: \d{1,6}\b`;

/** Matches a quoted value, or an unquoted value up to the next blank. */
const secretValuePattern = String.raw`(?:''[^']+''|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|''|\\.)*'|[^\s'"<>]+)`;

/** The patterns that match a secret, each with its replacement text. */
const secretPatterns: readonly (readonly [form: RegExp, rest: string])[] = [
  [/(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g, `$1${mask}$2`],
  [/\bSCRAM-SHA-256\$[\w$:+/=]+/g, mask],
  [/\bmd5[0-9a-f]{32}\b/g, mask],
  [/\b(authorization:\s*)(?:\w+\s+)?\S+/gi, `$1${mask}`],
  [/(\b[a-z][a-z0-9+.-]{0,30}:\/\/[^\s:/@]*:)[^\s/]+@/gi, `$1${mask}@`],
  // <nvpair name="password" value="…"/>
  [new RegExp(`(\\bname="${secretNamePattern}"\\s+value=)"[^"]*"`, 'gi'), `$1"${mask}"`],
  // A change in Pacemaker's log: nvpair[@id='fencing-instance_attributes-password']:  @value=…
  [new RegExp(String.raw`(\[@id='[^']{0,200}-${secretNamePattern}'\]:\s+@value=).*`, 'gi'), `$1${mask}`],
  // password = …, "password": "…", --password=…
  [
    new RegExp(`(\\b(?!${corosyncTokenPattern})${secretNamePattern}["']?\\s*[=:]\\s*)${secretValuePattern}`, 'gi'),
    `$1${mask}`,
  ],
  // ALTER ROLE … PASSWORD '…', E'…' or $tag$…$tag$; also ''…'' inside another SQL string
  [
    /(\bpassword\s+)(?:E?'{2,8}[^'][^\n]{0,1000}|E'(?:[^'\\]|''|\\.)*'|'(?:[^']|'')*'|(\$\w*\$)[^]{0,1000}?\2)/gi,
    `$1${mask}`,
  ],
  // --password …
  [new RegExp(String.raw`(--${secretNamePattern}\s+)(?:'[^']*'|\S+)`, 'gi'), `$1${mask}`],
];

/** Returns the text without secrets. `known` lists the region's secret values, which are masked wherever they occur. */
export function redactSecrets(text: string, known: readonly string[]): string {
  return secretPatterns.reduce((rest, [form, kept]) => rest.replace(form, kept), maskSecrets(text, known));
}

/** Returns the secrets in a password file: the password field of each line in .pgpass format, and every other line as a whole. */
export function parseSecretFile(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .flatMap((line) => {
      const [, password] = /^(?:(?:\\.|[^:\\])*:){4}((?:\\.|[^:\\])*)$/.exec(line) ?? [];
      return password === undefined ? [line] : [password.replaceAll(/\\(.)/g, '$1')];
    });
}

/** Returns the passwords and other secrets in the XML of a CIB. */
export function listConfiguredSecrets(cib: string): readonly string[] {
  const pattern = new RegExp(`\\bname="${secretNamePattern}"\\s+value="([^"]+)"`, 'gi');
  return [...cib.matchAll(pattern)].map(([, secret = '']) => decodeEntities(secret));
}
