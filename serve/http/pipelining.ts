// Limits the requests that a client sends without waiting for their answers. Each costs kilobytes of memory, and one
// read from a socket can hold thousands. Node's HTTP parser cannot be stopped within a read, so the requests are
// counted before the parser gets them.
import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { formatLimit, limits } from '../../lib/limits.ts';
import { sendRefusal } from './invalid-request.ts';

/**
 * How long a refused client has to read the reason. Closing a socket with unread input resets it, and the reason could
 * be lost.
 */
const lingerMs = 500;

/** `event`: the one at which the server attaches its parser to a socket. */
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
