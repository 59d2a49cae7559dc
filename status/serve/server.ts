// Starts the HTTP server of the health endpoint, which limits the size and the duration of requests and answers.
// https://nodejs.org/api/http.html
import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { limits } from '../../lib/limits.ts';
import { createConnectionBudget, type ConnectionLimits } from './connection-budget.ts';
import { buildHealthAnswer, type HealthCheckResult } from './answer.ts';
import { formatMetrics, metricsContentType } from './metrics/text.ts';
import { listRecordedEvents } from './page/events.ts';
import { buildBadRequestAnswer, parseHealthRequest, type HealthAnswer, type HealthRequest } from './paths.ts';
import { allowedMethods, refuseRequest, limitPipelining } from './http/invalid-request.ts';
import type { TlsIdentity } from './tls-files.ts';
import { buildNodeStatusBody } from './node-status.ts';
import { formatPage, pageHeaders } from './page/page.ts';
import { describeSystemError } from '../../lib/host/system-error.ts';
import { isLoopback } from '../../lib/host/network/address.ts';

// HAProxy sends HTTP/1.1 requests without a Host header, so the header is not required.
const serverOptions = {
  maxHeaderSize: limits.requestHeaders.max,
  headersTimeout: limits.headersTime.max * 1000,
  requestTimeout: limits.requestTime.max * 1000,
  keepAliveTimeout: limits.idleTime.max * 1000,
  connectionsCheckingInterval: 1000,
  requireHostHeader: false,
};

/** A client's connection is closed if the client has not read its answer within this time. */
const sendTimeoutMs = limits.answerTime.max * 1000;

/** Returns an HTTP server that calls `checkServer` for each valid request. `checkServer` must have its own timeout. */
export function createHealthServer(
  checkServer: () => Promise<HealthCheckResult>,
  allow?: ConnectionLimits['allow'],
  identity?: TlsIdentity,
): Server {
  const connections = createConnectionBudget({
    ofAll: limits.serveConnections.max,
    ofAddress: limits.serveAddressConnections.max,
    allow,
  });
  const server: Server = identity === undefined ? createServer(serverOptions) : createEncryptedServer(identity);
  const isRestricted = allow !== undefined || identity?.ca !== undefined;
  limitPipelining(server, identity === undefined ? 'connection' : 'secureConnection');
  server.on('request', (request, response) => {
    const { socket } = request;
    connections.begin(socket);
    discardRequestBody(request);
    const send = (answer: TextAnswer): void => {
      sendAnswer(request, response, answer);
      enforceSendTimeout(socket, response, connections.end);
    };
    // After an internal error the status is 503, so that a load balancer sends no clients.
    answerRequest(request, checkServer, isRestricted || isLoopback(socket.remoteAddress ?? '')).then(
      send,
      (error: unknown) => send(formatErrorAnswer(error)),
    );
  });
  server.on('clientError', refuseRequest);
  server.on('connection', connections.admit);
  return server;
}

function createEncryptedServer(identity: TlsIdentity): Server {
  const tls = { ...identity, requestCert: identity.ca !== undefined, handshakeTimeout: serverOptions.headersTimeout };
  // After a failed TLS handshake no HTTP answer can be sent, so the socket is only closed.
  return createHttpsServer({ ...serverOptions, ...tls }).prependListener('tlsClientError', (_, socket) =>
    socket.destroy(),
  );
}

/**
 * Calls `done` when the answer has been passed to the kernel. Closes the connection if that takes longer than
 * `sendTimeoutMs`. `done` is also called after such a close.
 */
function enforceSendTimeout(socket: Socket, response: ServerResponse, done: (socket: Socket) => void): void {
  if (response.writableLength === 0) return done(socket);
  const deadline = setTimeout(() => socket.destroy(), sendTimeoutMs);
  response.once('close', () => {
    clearTimeout(deadline);
    done(socket);
  });
}

/** Discards the body of a request, and closes the connection if the body is too long. */
function discardRequestBody(request: IncomingMessage): void {
  if (!request.rawHeaders.some((name) => /^(content-length|transfer-encoding)$/i.test(name))) return;
  let bytes = 0;
  request.on('data', (data: Buffer) => {
    bytes += data.length;
    if (bytes > limits.requestBody.max) request.socket.destroy();
  });
}

type TextAnswer = { readonly status: number; readonly text: string; readonly headers: OutgoingHttpHeaders };

const allowHeader = { allow: allowedMethods.join(', ') };

function formatTextAnswer(status: number, text: string, type: string): TextAnswer {
  const headers = {
    'content-type': type,
    'cache-control': 'no-store',
    'content-length': String(Buffer.byteLength(text)),
  };
  return { status, text, headers: status === 405 ? { ...headers, ...allowHeader } : headers };
}

function formatJsonAnswer({ status, body }: HealthAnswer): TextAnswer {
  return formatTextAnswer(status, `${JSON.stringify(body)}\n`, 'application/json');
}

/** These tell a load balancer where to send clients. The other paths name administrators and causes of failures. */
const publicRequests: readonly HealthRequest['asks'][] = ['role', 'health', 'liveness'];
const privatePathText = 'this path answers only this host: run cfha serve --install with --allow or --tls-client-ca';

async function answerRequest(
  { method = '', url = '', socket }: IncomingMessage,
  checkServer: () => Promise<HealthCheckResult>,
  isTrusted: boolean,
): Promise<TextAnswer> {
  if (!allowedMethods.includes(method))
    return formatJsonAnswer(buildBadRequestAnswer(405, `method not allowed: use one of ${allowedMethods.join(', ')}`));
  const healthRequest = parseHealthRequest(url);
  if ('status' in healthRequest) return formatJsonAnswer(healthRequest);
  if (!isTrusted && !publicRequests.includes(healthRequest.asks))
    return formatJsonAnswer(buildBadRequestAnswer(403, privatePathText));
  const checkResult = await checkServer();
  return answerFromCache(checkResult, url, () => formatAnswer(healthRequest, checkResult, socket));
}

function answerFromCache(checkResult: HealthCheckResult, url: string, format: () => TextAnswer): TextAnswer {
  const known = answerCache.get(checkResult) ?? new Map<string, TextAnswer>();
  const answer = known.get(url) ?? format();
  if (known.size < maxCachedAnswers) answerCache.set(checkResult, known.set(url, answer));
  return answer;
}

/**
 * Caches the formatted answers for each check result, by URL. The cache saves CPU time, because formatting /metrics
 * takes longer than sending it.
 */
const answerCache = new WeakMap<HealthCheckResult, Map<string, TextAnswer>>();
const maxCachedAnswers = 32;

function formatAnswer(healthRequest: HealthRequest, checkResult: HealthCheckResult, socket: Socket): TextAnswer {
  const own = { host: hostname(), port: socket.localPort ?? 0, encrypted: socket instanceof TLSSocket };
  const { timelines = [] } = checkResult.record ?? {};
  switch (healthRequest.asks) {
    case 'metrics':
      return formatTextAnswer(200, formatMetrics(checkResult), metricsContentType);
    case 'page':
      return formatPageAnswer(checkResult, own.host);
    case 'status':
      return formatJsonAnswer({ status: 200, body: buildNodeStatusBody(checkResult, own.host) });
    case 'history':
      return formatJsonAnswer({ status: 200, body: timelines });
    case 'events': {
      const events = listRecordedEvents(checkResult) ?? [];
      return formatJsonAnswer({ status: 200, body: events });
    }
    default:
      return formatJsonAnswer(buildHealthAnswer(healthRequest, checkResult, own));
  }
}

function formatPageAnswer(checkResult: HealthCheckResult, host: string): TextAnswer {
  const page = formatPage(checkResult, { host, timeOfDayMs: timeOfDayMs(), monotonicMs: monotonicMs() });
  const answer = formatTextAnswer(200, page, 'text/html; charset=utf-8');
  return { ...answer, headers: { ...answer.headers, ...pageHeaders } };
}

/** Sends the answer. HEAD and OPTIONS have the same status as GET, because most load balancers read only the status. */
function sendAnswer(
  { method = '' }: IncomingMessage,
  response: ServerResponse,
  { status, text, headers }: TextAnswer,
): void {
  response.writeHead(status, method === 'OPTIONS' ? { ...headers, 'content-length': '0', ...allowHeader } : headers);
  response.end(method === 'HEAD' || method === 'OPTIONS' ? undefined : text);
}

function formatErrorAnswer(error: unknown): TextAnswer {
  const cause = describeSystemError(error);
  const body = { ok: false, reason: cause === undefined ? 'BUG' : 'FAILED', says: cleanLine(cause ?? String(error)) };
  return formatJsonAnswer({ status: 503, body });
}
