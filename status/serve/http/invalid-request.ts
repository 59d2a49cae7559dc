// Refuses the HTTP requests that Node's parser rejects, and floods of requests. The answer includes the reason, to help
// an administrator who tests by hand.
import { STATUS_CODES, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { formatLimit, limits } from '../../../lib/limits.ts';
import { getOwn } from '../../../lib/own-property.ts';

export const allowedMethods = ['GET', 'HEAD', 'OPTIONS'];

/**
 * An error of Node's HTTP parser, with the bytes that the parser has received.
 * https://nodejs.org/api/http.html#event-clienterror
 */
type ParserError = NodeJS.ErrnoException & { readonly rawPacket?: Buffer };

const responsesByErrorCode: Readonly<Record<string, readonly [status: number, says: string]>> = {
  HPE_INVALID_METHOD: [501, `unknown method: use one of ${allowedMethods.join(', ')}, in upper case`],
  HPE_INVALID_VERSION: [505, 'HTTP/1.0 and HTTP/1.1 are supported, with lines that end in CR LF'],
  HPE_HEADER_OVERFLOW: [431, `the headers are too large: the limit is ${formatLimit(limits.requestHeaders)}`],
  ERR_HTTP_REQUEST_TIMEOUT: [
    408,
    `the request is incomplete: the headers must end with an empty line, within ${formatLimit(limits.headersTime)}`,
  ],
};

function selectErrorResponse({ code = '', rawPacket }: ParserError): readonly [status: number, says: string] {
  // An HTTP request starts with a method name. Data of other protocols, such as a TLS handshake, do not.
  const isRequest = rawPacket === undefined || /^[A-Za-z]+ /.test(rawPacket.toString('latin1', 0, 32));
  return (isRequest ? getOwn(responsesByErrorCode, code) : undefined) ?? [400, 'this is not an HTTP request'];
}

/** Sends the answer to an invalid request and closes the connection. */
export function refuseRequest(error: ParserError, socket: Duplex): void {
  if (error.code === 'ECONNRESET' || !socket.writable) return void socket.destroy();
  sendRefusal(socket, ...selectErrorResponse(error));
}

/** Writes the last answer of a connection, in place of all answers that have not started. */
export function sendRefusal(socket: Duplex, status: number, says: string): void {
  const text = `${JSON.stringify({ ok: false, reason: 'BAD_REQUEST', says })}\n`;
  const lines = [
    `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ''}`,
    'content-type: application/json',
    `content-length: ${String(Buffer.byteLength(text))}`,
    ...(status === 501 ? [`allow: ${allowedMethods.join(', ')}`] : []),
    'connection: close',
  ];
  socket.end(`${lines.join('\r\n')}\r\n\r\n${text}`);
}

/**
 * How long a refused client has to read the reason. Closing a socket with unread input resets it, and the reason could
 * be lost.
 */
const lingerMs = 500;

/**
 * Limits the requests that a client sends without waiting for their answers. Each costs kilobytes of memory, and one
 * read from a socket can hold thousands. Node's HTTP parser cannot be stopped within a read, so the requests are
 * counted before the parser gets them. `event`: the one at which the server attaches its parser to a socket.
 */
export function limitPipelining(server: Server, event: 'connection' | 'secureConnection'): void {
  const unanswered = new WeakMap<Socket, number>();
  const countUnanswered = (socket: Socket): number => unanswered.get(socket) ?? 0;
  server.on('request', ({ socket }, response) => {
    unanswered.set(socket, countUnanswered(socket) + 1);
    response.once('finish', () => unanswered.set(socket, countUnanswered(socket) - 1));
  });
  server.on(event, (socket: Socket) => {
    let isRefused = false;
    const parsers = socket.listeners('data');
    socket.removeAllListeners('data').on('data', (data: Buffer<ArrayBuffer>) => {
      if (isRefused) return void socket.pause();
      isRefused = countUnanswered(socket) + countRequests(data) > limits.servePipeline.max;
      if (isRefused) refuseConnection(socket);
      else for (const parse of parsers) parse(data);
    });
  });
}

/** Counts the empty lines that end the headers of a request. */
function countRequests(data: Buffer): number {
  return data.toString('latin1').match(/[^\r\n]\r?\n\r?\n/g)?.length ?? 0;
}

function refuseConnection(socket: Socket): void {
  if (socket.writable)
    sendRefusal(socket, 429, `too many requests at once: a connection may have ${formatLimit(limits.servePipeline)}`);
  setTimeout(() => socket.destroy(), lingerMs).unref();
}
