// Tests whether a TCP port accepts connections.
import { connect } from 'node:net';

type Target = { readonly host: string; readonly port: number };
type PortAnswer = 'open' | 'refused' | 'silent';

export async function canConnect(target: Target, timeoutMs: number): Promise<boolean> {
  return (await probePort(target, timeoutMs)) === 'open';
}

/** Returns how a port answers within `timeoutMs`. The probe sends no data. */
export function probePort({ host, port }: Target, timeoutMs: number): Promise<PortAnswer> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const end = (answer: PortAnswer): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(timeoutMs, () => end('silent'));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED' ? 'refused' : 'silent'));
    socket.on('connect', () => end('open'));
  });
}
