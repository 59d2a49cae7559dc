// Checks the authentication requests of a server. An impostor that listens at the server's address could request a
// password in clear text. So each request is read here before the client receives it, and a request for a forbidden
// method ends the connection.
// https://www.postgresql.org/docs/current/protocol-message-formats.html (AuthenticationOk and the others)

/**
 * The values of cfha's setting `password_auth`, which names the weakest permitted authentication method. `md5` also
 * permits SCRAM, and `password` permits all three methods.
 */
export const passwordMethods = ['scram-sha-256', 'md5', 'password'] as const;
export type PasswordMethod = (typeof passwordMethods)[number];

/**
 * For each weakest permitted method, the value of libpq's `require_auth` that forbids all weaker methods.
 * https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNECT-REQUIRE-AUTH
 */
export const requireAuthByMethod: Readonly<Record<PasswordMethod, string | undefined>> = {
  'scram-sha-256': '!password,!md5',
  md5: '!password',
  password: undefined,
};
export const firstVersionWithRequireAuth = 16;

const okRequest = 0;
const clearTextRequest = 3;
const md5Request = 5;
const saslRequest = 10;
const saslContinueRequest = 11;
const saslFinalRequest = 12;
/** The codes of the authentication requests that do not expose the password, such as those of GSSAPI and SSPI. */
const requestsWithoutPassword = [okRequest, 7, 8, 9, saslRequest, saslContinueRequest, saslFinalRequest];

const methodDescriptions: Readonly<Record<number, string>> = {
  [clearTextRequest]: 'in clear text',
  [md5Request]: 'as an md5 hash, which can be cracked offline',
};

const requestType = 'R'.charCodeAt(0);
const headerBytes = 9;

/** The reason why a connection must end: a forbidden method, or data that are not PostgreSQL's protocol. */
export type ServerProblem = { readonly insecure: string } | { readonly unreadable: string };

/**
 * The size limit of an authentication request. No valid request is refused, because libpq's own limit (fe-connect.c) is
 * lower.
 */
const maxRequestBytes = 65_536;

/**
 * Finds authentication requests for forbidden methods in the data of a server. Each connection needs its own reader.
 */
export class AuthenticationReader {
  readonly #weakest: PasswordMethod;
  /**
   * The first 9 bytes of the current message: type, length and request number. If the message is shorter, the buffer
   * also has the beginning of the next message.
   */
  #header = Buffer.alloc(0);
  /** The number of bytes of the current message that are still to be skipped. */
  #skip = 0;
  /** False from the start of a SCRAM exchange until the server has sent its signature. */
  #isProven = true;
  #isOver = false;

  constructor(weakest: PasswordMethod) {
    this.#weakest = weakest;
  }

  /** True after the server has accepted the client. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Returns why the connection must end; undefined if it may continue. A message may arrive in several parts. */
  read(data: Uint8Array): ServerProblem | undefined {
    for (let rest = Buffer.from(data.buffer, data.byteOffset, data.byteLength); rest.length > 0;) {
      const skipped = Math.min(this.#skip, rest.length);
      const taken = skipped + Math.min(headerBytes - this.#header.length, rest.length - skipped);
      this.#skip -= skipped;
      this.#header = Buffer.concat([this.#header, rest.subarray(skipped, taken)]);
      rest = rest.subarray(taken);
      const problem = this.#readHeader();
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #readHeader(): ServerProblem | undefined {
    if (this.#header.length < 5) return undefined;
    const length = this.#header.readInt32BE(1);
    if (length < 4) return protocolViolationProblem;
    if (this.#header[0] === requestType) {
      if (length < 8 || length > maxRequestBytes) return protocolViolationProblem;
      if (this.#header.length < headerBytes) return undefined;
      const problem = this.#readRequest(this.#header.readInt32BE(5));
      if (problem !== undefined) return problem;
    }
    this.#skip = Math.max(0, length + 1 - this.#header.length);
    this.#header = Buffer.from(this.#header.subarray(length + 1));
    return undefined;
  }

  #readRequest(number: number): ServerProblem | undefined {
    const wasProven = this.#isProven;
    if (number === okRequest) this.#isOver = true;
    // Only the presence of the server's SCRAM signature is checked here. The client, pg or libpq, verifies the
    // signature.
    if (number === saslRequest || number === saslFinalRequest) this.#isProven = number === saslFinalRequest;
    if (number === okRequest && !wasProven) return { insecure: 'skips the server signature of SCRAM' };
    return isRequestAllowed(number, this.#weakest) ? undefined : { insecure: describeRequest(number) };
  }
}

function isRequestAllowed(number: number, weakest: PasswordMethod): boolean {
  if (number === clearTextRequest) return weakest === 'password';
  return number === md5Request ? weakest !== 'scram-sha-256' : requestsWithoutPassword.includes(number);
}

const describeRequest = (number: number): string =>
  `asks for the password ${methodDescriptions[number] ?? `by an unknown method (${String(number)})`}; none was sent`;

const protocolViolationProblem: ServerProblem = { unreadable: 'the server’s answer violates PostgreSQL’s protocol' };

/**
 * Returns the error message for a refused authentication request, with the server's address, the request and the
 * remedy.
 */
export function formatAuthRefusal(where: string, problem: string, weakest: PasswordMethod): string {
  return `the server at ${where} ${problem}. The weakest permitted method is ${weakest}. On that server, set password_encryption and the method in pg_hba.conf to scram-sha-256, then set the password again. Or change password_auth`;
}
