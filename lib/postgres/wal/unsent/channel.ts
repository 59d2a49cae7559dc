// Carries WAL and replication slots between two nodes: HTTP in TLS, with a key that only the cluster's nodes have.
import { createHmac } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from 'node:https';
import { pipeline } from 'node:stream/promises';
import { cleanLine } from '../../../host/foreign-text.ts';
import { loadHttps } from '../../../host/network/https.ts';
import { OperationalError } from '../../../host/processes/exec.ts';
import { formatErrorMessage } from '../../../host/system-error.ts';
import { walPageBytes } from '../lsn.ts';
import { isSegmentSize } from '../wal-header.ts';
import type { WalRequest } from './folder.ts';

export type WalEndpoint = Readonly<{ host: string; port: number; secret: Buffer }>;

/** The other node has answered that it cannot read the WAL. */
export class WalRefusal extends OperationalError {}

/** TLS 1.3 would also let a server prove itself by any public certificate. This cipher knows only the shared key. */
const protocol = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2', ciphers: 'ECDHE-PSK-CHACHA20-POLY1305' } as const;

/** The key means nothing to the secret's other users. An incompatible protocol needs another text here. */
const deriveKey = (secret: Buffer): Buffer => createHmac('sha256', secret).update('cfha unsent WAL 1').digest();

const formatPath = ({ systemId, timeline, segmentBytes, from }: WalRequest): string =>
  `/wal/${systemId}/${timeline}/${segmentBytes}/${from}`;

function parsePath(path: string): WalRequest {
  const [, systemId = '', timeline = '', size = '', from = ''] =
    /^\/wal\/(\d{1,20})\/(\d{1,10})\/(\d{1,10})\/(\d{1,20})$/.exec(path) ?? [];
  if (!isSegmentSize(Number(size)) || BigInt(from) % walPageBytes !== 0n)
    throw new OperationalError('it does not understand the request');
  return { systemId, timeline: Number(timeline), segmentBytes: Number(size), from: BigInt(from) };
}

export type WalService = Readonly<{
  secret: Buffer;
  read: (request: WalRequest) => Iterable<Buffer>;
  /** Returns the text of a `SlotBundle`. */
  readSlots: () => string;
  readSegment: (name: string) => Iterable<Buffer>;
  log: (line: string) => void;
}>;

const slotsPath = '/slots';
const segmentPath = '/segment/';

function readContent(url: string, service: WalService): Iterable<Buffer> {
  if (url === '/') return [];
  if (url === slotsPath) return [Buffer.from(service.readSlots())];
  return url.startsWith(segmentPath)
    ? service.readSegment(url.slice(segmentPath.length))
    : service.read(parsePath(url));
}

async function answer({ url = '' }: IncomingMessage, response: ServerResponse, service: WalService): Promise<void> {
  try {
    await pipeline(readContent(url, service), response);
  } catch (error) {
    service.log(`a request for WAL or slots has failed: ${formatErrorMessage(error)}`);
    if (!response.destroyed) response.writeHead(409).end(formatErrorMessage(error));
  }
}

const idleMs = 10_000;

/** Returns a server that does not listen yet. */
export function createWalServer(service: WalService): Server {
  const options = { ...protocol, handshakeTimeout: idleMs, pskCallback: () => deriveKey(service.secret) };
  const server = loadHttps().createServer(options, (request, response) => void answer(request, response, service));
  server.maxConnections = 32;
  return server.setTimeout(idleMs);
}

async function ask(path: string, { host, port, secret }: WalEndpoint, signal: AbortSignal): Promise<IncomingMessage> {
  const key = {
    pskCallback: () => ({ identity: 'cfha', psk: deriveKey(secret) }),
    checkServerIdentity: () => undefined,
  };
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    loadHttps()
      .get({ ...protocol, ...key, host, port, path, signal, agent: false }, resolve)
      .on('error', reject),
  );
  if (response.statusCode === 200) return response;
  throw new WalRefusal(cleanLine((await response.toArray()).join('')));
}

/** Throws unless the other node answers with the same key. */
export async function greetWalServer(endpoint: WalEndpoint, signal: AbortSignal): Promise<void> {
  await (await ask('/', endpoint, signal)).toArray();
}

/** Throws if the answer breaks off. */
export async function* requestWal(
  request: WalRequest,
  endpoint: WalEndpoint,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  yield* await ask(formatPath(request), endpoint, signal);
}

export async function* requestSlots(endpoint: WalEndpoint, signal: AbortSignal): AsyncGenerator<Buffer> {
  yield* await ask(slotsPath, endpoint, signal);
}

export async function* requestSegment(
  name: string,
  endpoint: WalEndpoint,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  yield* await ask(`${segmentPath}${name}`, endpoint, signal);
}
