// Sends one HTTP request, with limits for the total duration and for the size of the response. Redirects are not
// followed.
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { formatLimit, limits } from '../../limits.ts';
import { cleanLine } from '../foreign-text.ts';
import { requireCa } from './named-ca.ts';

/**
 * The CA that signed the server's certificate, and the client's certificate and key, in PEM form. Without `ca`, the
 * built-in CAs of Node.js are trusted.
 */
export type ClientTls = {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
};

type HttpRequest = {
  readonly timeoutMs: number;
  /**
   * The time limit for the TCP handshake alone, shorter than `timeoutMs`. A short limit is safe, because the kernel of
   * a running host completes the handshake even under high load.
   */
  readonly connectMs?: number;
  /** The body of a POST; undefined for a GET. */
  readonly json?: string;
  readonly tls?: ClientTls | undefined;
};

/**
 * `slow`: the server has accepted the connection, and the time has run out. `unreachable`: the host gives no sign of
 * life, not even a refusal.
 */
export type HttpAnswer =
  { readonly text: string } | { readonly problem: string; readonly slow?: true; readonly unreachable?: true };

/**
 * Returns the body of an answer with a status of 2xx, or the problem. The text of a problem never includes the URL,
 * because the URL may contain a token.
 */
export function sendRequest(url: string, { timeoutMs, connectMs, json, tls }: HttpRequest): Promise<HttpAnswer> {
  const signal = AbortSignal.timeout(timeoutMs);
  const post = json === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' } };
  let isConnected = false;
  return new Promise<HttpAnswer>((resolve, reject) => {
    if (tls?.ca !== undefined) requireCa('of the server', { text: tls.ca });
    const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, {
      ...post,
      ...tls,
      signal,
      agent: false,
    });
    if (connectMs !== undefined) request.on('socket', (socket) => limitHandshake(socket, request.host, connectMs));
    request.on('socket', (socket) => socket.once('connect', () => (isConnected = true)));
    request.on('error', reject).end(json);
    request.on('response', (response) => {
      const { statusCode = 0 } = response;
      let text = '';
      let bytes = 0;
      response.setEncoding('utf8').on('error', reject);
      response.on('data', (part: string) => {
        text += part;
        bytes += Buffer.byteLength(part);
        if (bytes > limits.httpAnswer.max)
          response.destroy(new Error(`the answer is larger than ${formatLimit(limits.httpAnswer)}`));
      });
      response.on('end', () =>
        resolve(statusCode >= 200 && statusCode < 300 ? { text } : { problem: `HTTP status ${statusCode}` }),
      );
    });
  }).catch((error: unknown) => {
    const { message, code = '' } = error as NodeJS.ErrnoException;
    if (signal.aborted && isConnected) return { problem: describeTimeout(timeoutMs), slow: true };
    if (signal.aborted) return { problem: describeTimeout(timeoutMs), unreachable: true };
    const problem = cleanLine(message || code, 200);
    return ['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'].includes(code) ? { problem, unreachable: true } : { problem };
  });
}

const describeTimeout = (ms: number): string => `no answer within ${ms / 1000} s`;

/**
 * Limits the TCP handshake to `ms` for each address of a host name. When the limit expires, the handshake may have
 * succeeded while this process was too busy to notice. So the event loop runs once more, and the socket is closed only
 * if it is still connecting.
 */
function limitHandshake(socket: Socket, host: string, ms: number): void {
  const closeIfStillConnecting = (): void => {
    if (socket.connecting) socket.destroy(Object.assign(new Error(describeTimeout(ms)), { code: 'ETIMEDOUT' }));
  };
  let timer: NodeJS.Timeout | undefined;
  const restartTimer = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => setImmediate(closeIfStillConnecting), ms).unref();
  };
  socket.on('connectionAttempt', restartTimer);
  // An IP address needs no DNS lookup, so its `connectionAttempt` event may have fired before the listener was added.
  if (isIP(host) !== 0) restartTimer();
}
