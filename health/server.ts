// Starts the HTTP server of the health endpoint, which limits the size and the duration of requests and answers.
// https://nodejs.org/api/http.html
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { createConnectionBudget, type ConnectionLimits } from './connection-budget.ts';
import { buildAnswer, type HealthFinding } from './answer.ts';
import { formatMetrics, metricsContentType } from './metrics/text.ts';
import { buildBadRequest, parseQuestion, type HealthAnswer, type HealthQuestion } from './paths.ts';
import { maxHeaderSize, allowedMethods, refuseRequest } from './invalid-request.ts';
import type { TlsIdentity } from './tls-files.ts';
import { describeNodeStatus } from './node-status.ts';

// HAProxy sends HTTP/1.1 requests without a Host header, which this server does not need.
const serverOptions = {
  ...{ maxHeaderSize, headersTimeout: 2000, requestTimeout: 3000, keepAliveTimeout: 30_000 },
  ...{ connectionsCheckingInterval: 1000, requireHostHeader: false },
};

/** The limits for connections, in total and per address. A load balancer uses few connections. */
const maxConnections = 512;
const maxConnectionsPerAddress = 32;

/** The size limit of a request's body. A valid request has none. */
const maxBodyBytes = 4096;

/** The time after which the connection of a client is closed if it does not read its answer. */
const answerTimeoutMs = 5000;

/** Returns an HTTP server that calls `find` for each valid request. `find` must limit its own time. */
export function createHealthServer(
  find: () => Promise<HealthFinding>,
  allow?: ConnectionLimits['allow'],
  identity?: TlsIdentity,
): Server {
  const connections = createConnectionBudget({ ofAll: maxConnections, ofAddress: maxConnectionsPerAddress, allow });
  const server: Server = identity === undefined ? createServer(serverOptions) : createEncryptedServer(identity);
  server.on('request', (request, response) => {
    const { socket } = request;
    connections.begin(socket);
    const deadline = setTimeout(() => socket.destroy(), answerTimeoutMs);
    response.once('close', () => {
      clearTimeout(deadline);
      connections.end(socket);
    });
    limitBody(request);
    answerRequest(request, find).then(
      (answer) => sendAnswer(request, response, answer),
      // After an internal error the status is 503, so that a load balancer sends no clients.
      (bug: unknown) =>
        sendAnswer(
          request,
          response,
          formatJsonAnswer({ status: 503, body: { ok: false, reason: 'BUG', says: cleanLine(String(bug)) } }),
        ),
    );
  });
  server.on('clientError', refuseRequest);
  server.on('connection', connections.admit);
  return server;
}

function createEncryptedServer(identity: TlsIdentity): Server {
  const tls = { ...identity, requestCert: identity.ca !== undefined, handshakeTimeout: serverOptions.headersTimeout };
  // After a failed handshake no answer can be sent.
  return createHttpsServer({ ...serverOptions, ...tls }).prependListener('tlsClientError', (_, socket) =>
    socket.destroy(),
  );
}

/** Discards the body of a request, and closes the connection if it is too long. */
function limitBody(request: IncomingMessage): void {
  let bytes = 0;
  request.on('data', (data: Buffer) => {
    bytes += data.length;
    if (bytes > maxBodyBytes) request.socket.destroy();
  });
}

type TextAnswer = { readonly status: number; readonly text: string; readonly type: string };

function formatJsonAnswer({ status, body }: HealthAnswer): TextAnswer {
  return { status, text: `${JSON.stringify(body)}\n`, type: 'application/json' };
}

async function answerRequest(
  { method = '', url = '', socket }: IncomingMessage,
  find: () => Promise<HealthFinding>,
): Promise<TextAnswer> {
  if (!allowedMethods.includes(method))
    return formatJsonAnswer(buildBadRequest(405, `only ${allowedMethods.join(', ')}`));
  const question = parseQuestion(url);
  if ('status' in question) return formatJsonAnswer(question);
  const finding = await find();
  const known = formattedAnswers.get(finding) ?? new Map<string, TextAnswer>();
  const answer = known.get(url) ?? formatAnswer(question, finding, socket);
  if (known.size < maxFormattedAnswers) formattedAnswers.set(finding, known.set(url, answer));
  return answer;
}

/** The answers to the requests that share a check, by their URL. Formatting /metrics costs more than sending it. */
const formattedAnswers = new WeakMap<HealthFinding, Map<string, TextAnswer>>();
const maxFormattedAnswers = 32;

function formatAnswer(question: HealthQuestion, finding: HealthFinding, socket: Socket): TextAnswer {
  const own = { host: hostname(), port: socket.localPort ?? 0, encrypted: socket instanceof TLSSocket };
  const { timelines = [], events = [] } = finding.record ?? {};
  switch (question.asks) {
    case 'metrics':
      return { status: 200, text: formatMetrics(finding), type: metricsContentType };
    case 'status':
      return formatJsonAnswer({ status: 200, body: describeNodeStatus(finding, own.host) });
    case 'history':
      return formatJsonAnswer({ status: 200, body: timelines });
    case 'events':
      return formatJsonAnswer({ status: 200, body: events });
    default:
      return formatJsonAnswer(buildAnswer(question, finding, own));
  }
}

/** Sends the answer. HEAD and OPTIONS have the same status as GET, because most load balancers read only the status. */
function sendAnswer(
  { method = '' }: IncomingMessage,
  response: ServerResponse,
  { status, text, type }: TextAnswer,
): void {
  const hasBody = method !== 'HEAD' && method !== 'OPTIONS';
  response.writeHead(status, {
    'content-type': type,
    'cache-control': 'no-store',
    'content-length': method === 'OPTIONS' ? 0 : Buffer.byteLength(text),
    ...(method === 'OPTIONS' || status === 405 ? { allow: allowedMethods.join(', ') } : {}),
  });
  response.end(hasBody ? text : undefined);
}
