// Recognises the names of settings, options and variables whose value is a secret.

/** Words that mark a secret anywhere in a name. */
const words = 'passw|pass\\b|passphrase|secret|token|credential|community|(?:api|access|private)[_-]?key|webhook';

/** Keys that are no secret: Pacemaker's IDs of actions, public keys, and the options that name a key's file. */
const harmlessKeys = String.raw`(?:transition|operation|\bop|task|public|host|ssl|tls)[_-]?`;

/**
 * Words that mark a secret at the end of a name. `key` alone does not: fence_scsi has a key that only identifies the
 * node.
 */
const endings = [
  String.raw`(?<=\w[._-]?)(?<!${harmlessKeys})keys?`,
  String.raw`(?<![a-z])(?:kg|sig|signature|sas|pw|pin|psk|jwt|salt|cookie)`,
  'pwd|pass',
].join('|');

/** A name with such an end stands for a file or a method. */
const harmlessEndings = '[.]pgpass|bypass|file|script|path|_auth|_encryption|_method';

/**
 * The source of a regular expression for the end of a secret's name, such as `passwd` and `AZURE_STORAGE_KEY`, for the
 * flag `i`. Each repetition has an upper limit, so that no input makes the match slow.
 */
export const secretNamePattern = String.raw`(?:(?:${words})[\w-]{0,40}|(?:${endings})(?:[_-]?(?:\d{1,2}|base64|b64|hex))?)(?![\w-])(?<!${harmlessEndings})`;

const secretName = new RegExp(`${secretNamePattern}$`, 'i');

export const isSecretName = (name: string): boolean => secretName.test(name);
