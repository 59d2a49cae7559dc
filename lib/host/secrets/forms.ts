// Finds secrets by their form, for texts whose secrets cfha does not know. In doubt a pattern hides too much. The time
// is linear: each repetition has an upper limit, or ends its pattern, so that no text is searched twice.
import { secretNamePattern as name } from './names.ts';

/**
 * A quote inside the text is doubled, follows a backslash, or is spliced in as shells do it. A missing last quote is
 * tolerated.
 */
function buildQuotedPattern(quote: string, character = '.'): string {
  return String.raw`${quote}(?:'\\''|'"'"'|${quote}${quote}|(?!${quote})\\?${character}){0,8192}(?:${quote})?`;
}

/** Quotes as they appear inside SQL, postgresql.conf, JSON and XML, and plain ones. */
const quotes = ["''''", "''", String.raw`\\'`, String.raw`\\"`, '&apos;', '&quot;', '&#39;', "'", '"'];
const quotedValue = `(?:${quotes.map((quote) => buildQuotedPattern(quote)).join('|')})`;
const plainValue = String.raw`(?:\\.|[^\s'"]|['"]{1,2}(?=\w)){1,8192}`;
const blanks = String.raw`[ \t]{0,80}`;
const gap = String.raw`\s{1,80}`;
const emptyValue = `(?:''|"")${blanks}(?:#|$)`;
const value = `(?!${emptyValue})(?:${quotedValue}|${plainValue})`;
const sqlString = String.raw`(?:(?:E|U&)?(?:''.*|${buildQuotedPattern("'", '[^]')})|(?<tag>\$\w{0,63}\$)(?:(?!\k<tag>)[^]){0,8192}\k<tag>?)`;

const nameStart = String.raw`[\w.-]{0,80}?`;
/** Excludes the timeouts of corosync.conf, such as `token: 3000`. */
const noTimeout = String.raw`(?!\btoken\w{0,40}(?:: |=)\d{1,6}(?![^\s,;]))`;
/** Excludes the IDs of actions in Pacemaker's log, such as `key=vip_start_0`. */
const noAction = String.raw`(?![\w.:-]{1,80}_[a-z]{4,12}_\d{1,9}\b)`;
const webHost = String.raw`\bhttps?://[^\s/'"]{1,255}`;
const restOfUrl = String.raw`[^\s'"<>]+`;

/** `kept` matches the text that announces a secret. */
type SecretForm = readonly [kept: string, secret: string];

const selfEvidentForms: readonly SecretForm[] = [
  ['-----BEGIN [A-Z ]{0,20}PRIVATE KEY(?: BLOCK)?-----', '[^]*?(?=-----END |(?![^]))'],
  ['', String.raw`\bSCRAM-SHA-256\$[\w$:+/=]+|\bmd5[0-9a-f]{32}\b`],
  // A JSON Web Token, and the keys of age, Slack, GitHub, GitLab and Vault
  ['', String.raw`\b(?:eyJ[\w-]{16}|AGE-SECRET-KEY-|xox[a-z]-|gh[opsu]_|glpat-|hvs\.)[\w.-]+`],
  // A line of a passfile
  [String.raw`(?:^|['"])[\w.*/-]{1,255}:(?:\d{4,5}|\*):(?:[a-z_*][\w-]{0,62}:){2}`, '.+'],
];

const webForms: readonly SecretForm[] = [
  [String.raw`\b(?:authorization|cookie)["']?:${blanks}`, '.+'],
  [String.raw`\bbearer `, plainValue],
  [String.raw`://[^\s:/@]{0,255}:`, String.raw`(?:(?!://)\S){1,1024}(?=@)`],
  [String.raw`://[^\s:/@]{1,255}@[^\s:/@]{1,255}:`, String.raw`[^\s/]{1,1024}(?=@)`],
  [String.raw`\bhttps?://`, String.raw`[^\s:/@]{1,1024}(?=@)`],
  // The URL of a hook is itself the secret. Other URLs may have a token in their path or their query.
  [String.raw`(?=https?://\S{0,100}?(?:hook|/bot))${webHost}/`, restOfUrl],
  [String.raw`${webHost}/(?:[\w.-]{1,64}/){0,8}?`, String.raw`(?=[\w-]{20})(?=[a-z_-]{0,20}\d)${restOfUrl}`],
  [String.raw`\bhttps?://(?:(?!://)[^\s?'"]){1,1024}\?`, restOfUrl],
];

const pacemakerForms: readonly SecretForm[] = [
  [String.raw`\bname="${nameStart}${name}"(?: id="[^"]{0,255}")?${gap}value="`, '[^"]+'],
  [String.raw`\bvalue="`, `[^"]{1,8192}(?="${gap}name="${nameStart}${name}")`],
  // A change of the CIB in the log: nvpair[@id='fencing-instance_attributes-password']:  @value=…
  [String.raw`${name}'\]:${gap}@value=`, '.+'],
  [`${name}${gap}(?:--parameter-value|--update|-v)[= ]`, value],
];

const sqlForms: readonly SecretForm[] = [
  [`(?:${name}"?(?:${gap}to|${blanks}=(?=${blanks}(?:E'|[$]\\w{0,63}[$])))?|identified by)${gap}`, sqlString],
  [`${name}(?:" changed to |',${blanks})`, quotedValue],
  [String.raw`\b(?:pgp_\w{1,20}|(?:en|de)?crypt|hmac)\(`, '.+'],
];

const namedForms: readonly SecretForm[] = [
  // A line of an environment, INI or YAML file, whose value may have blanks
  [`^${blanks}(?:export )?(?:${nameStart}${noTimeout}${name}|key)${blanks}[=:]${blanks}`, String.raw`[^\s'"].*`],
  // NAME=VALUE, "NAME": "VALUE", --NAME=VALUE
  [String.raw`${noTimeout}${name}(?:\\?["']|&quot;)?${blanks}(?:=>|[=:])${blanks}`, value],
  [String.raw`(?<!\w-?)key=${noAction}`, value],
  // "NAME=VALUE WITH BLANKS", but not a whole command in a setting or in the CIB
  [`(?<!value=|= )(?<quote>["'])${nameStart}${name}=`, String.raw`(?:(?!\k<quote>).){1,8192}`],
  [String.raw`(?<![\w-])--?(?:(?=\w)${nameStart}${name}|key)[ \t]${blanks}`, value],
  [`<${nameStart}${name}>`, '[^<\n]+'],
  // .netrc
  [String.raw`\blogin${gap}\S{1,255}${gap}password${gap}`, value],
  // A secret for a program's standard input
  [String.raw`\b(?:echo|printf) `, String.raw`[^|\n]{1,255}(?= ?\|[^|\n]{0,100}?(?:pass|kinit|sudo -S))`],
  [`<<<${blanks}`, value],
];

/** Programs, and their options that take a secret although the option's name does not show that. */
const secretOptions: readonly (readonly [programs: string, options: string])[] = [
  ['sshpass|mysql\\w{0,9}|mariadb|mongo\\w{0,9}|7z[ar]?|rar|ncftp(?:put|get)|pcs|(?:az|docker|podman) login', '-p'],
  ['curl', '-[a-zA-Z]{0,6}?[uUbE]|--(?:proxy-)?user|--oauth2-bearer'],
  ['ipmitool', '-[Pky]'],
  ['ipmipower|fence_\\w{1,30}', '-[pPcks]'],
  ['snmp\\w{1,9}', '-[cAX]'],
  ['openssl|swift|ccrypt|mcrypt', '-[kK]|-pass(?:in|out)'],
  ['lftp|smbclient', '-[uU]|--user'],
  ['ldap\\w{1,9}', '-w'],
  ['redis-cli', '-a'],
  ['zip|unzip', '-P'],
  ['mc', '(?:alias set|host add)(?: \\S{1,255}){3}'],
  ['aws', 'set \\w{0,40}(?:key|token)'],
];

const formPatterns = [...selfEvidentForms, ...webForms, ...pacemakerForms, ...sqlForms, ...namedForms].map(
  ([kept, secret]) => new RegExp(`(${kept})(?:${secret})`, 'gim'),
);

const optionPatterns = secretOptions.map(([programs, options]) => ({
  command: new RegExp(String.raw`\b(?:${programs})[ \t].*`, 'g'),
  option: new RegExp(String.raw`([ \t](?:${options})=?${blanks})${value}`, 'g'),
}));

/** Replaces by *** everything that has the form of a secret. */
export function maskSecretForms(text: string): string {
  return optionPatterns.reduce(
    (rest, { command, option }) => rest.replace(command, (line) => line.replace(option, '$1***')),
    formPatterns.reduce((rest, pattern) => rest.replace(pattern, '$1***'), text),
  );
}
