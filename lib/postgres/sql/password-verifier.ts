// Computes SCRAM-SHA-256 verifiers of passwords. PostgreSQL accepts a verifier in place of a password, so cfha need not
// put the password itself into an SQL statement. The format, from PostgreSQL's src/common/scram-common.c:
// SCRAM-SHA-256$ITERATIONS:SALT$STOREDKEY:SERVERKEY (RFC 5802, RFC 7677).
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';

const scramIterations = 4096;

/** Whether a text is a SCRAM verifier. PostgreSQL never treats such a text as a plain password. */
export const isVerifier = (text: string): boolean =>
  /^SCRAM-SHA-256\$\d+:[\w+/=]+\$[\w+/=]{44}:[\w+/=]{44}$/.test(text);

/** Returns the SCRAM verifier of a password. If `password` is a verifier already, it is returned unchanged. */
export function createVerifier(password: string, salt: Uint8Array = randomBytes(16)): string {
  return isVerifier(password) ? password : computeVerifier(password, Buffer.from(salt), scramIterations);
}

/** Whether a SCRAM verifier from pg_authid belongs to this password. */
export function matchesVerifier(stored: string, password: string): boolean {
  if (isVerifier(password)) return stored === password;
  const match = /^SCRAM-SHA-256\$(\d{1,9}):([A-Za-z0-9+/=]+)\$/.exec(stored);
  if (match?.[1] === undefined || match[2] === undefined) return false;
  return stored === computeVerifier(password, Buffer.from(match[2], 'base64'), Number(match[1]));
}

type Md5Input = Readonly<{ role: string; password: string }>;

/** PostgreSQL: src/common/md5_common.c, pg_md5_encrypt. */
export function createMd5Verifier({ role, password }: Md5Input): string {
  return `md5${createHash('md5').update(`${password}${role}`).digest('hex')}`;
}

/** Whether an md5 verifier from pg_authid belongs to this role and password. */
export const matchesMd5Verifier = (stored: string, input: Md5Input): boolean => stored === createMd5Verifier(input);

/** The characters that SASLprep removes: RFC 3454, table B.1. */
const droppedCharacter = /[\u00AD\u1806\u200B\u2060\uFEFF\p{Join_Control}]|[\u180B-\u180D]|[\uFE00-\uFE0F]|\u034F/u;

/**
 * With a control character, or an emoji that came after Unicode 3.2, SASLprep fails. PostgreSQL then uses the password
 * as it is.
 */
const prohibitedCharacter = /[\p{Cc}\u{1F000}-\u{1FFFF}]/u;

/**
 * Returns a character that libpq drops from the password, so that no login would match `createVerifier`; undefined if
 * there is none.
 */
export function findDroppedCharacter(password: string): string | undefined {
  return prohibitedCharacter.test(password) ? undefined : droppedCharacter.exec(password)?.[0];
}

function computeVerifier(password: string, salt: Buffer, rounds: number): string {
  // PostgreSQL normalises passwords with SASLprep, which equals NFKC for all characters that can be typed.
  const salted = pbkdf2Sync(password.normalize('NFKC'), salt, rounds, 32, 'sha256');
  const hmac = (text: string) => createHmac('sha256', salted).update(text).digest();
  const storedKey = createHash('sha256').update(hmac('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${String(rounds)}:${salt.toString('base64')}$${storedKey}:${hmac('Server Key').toString('base64')}`;
}
