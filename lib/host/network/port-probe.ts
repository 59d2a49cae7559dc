// Tests whether a TCP port accepts connections.
import { connect } from 'node:net';

type Target = { readonly host: string; readonly port: number; readonly localAddress?: string };
type PortAnswer = 'open' | 'refused' | 'silent';

export async function canConnect(target: Target, timeoutMs: number): Promise<boolean> {
  return (await probePort(target, timeoutMs)) === 'open';
}

/**
 * Returns how a port answers within `timeoutMs`. The probe sends no data. `unreachable`: the answer after any other
 * error than a closed port, such as the rejection by a firewall.
 */
export function probePort(
  { host, port, localAddress }: Target,
  timeoutMs: number,
  unreachable: PortAnswer = 'silent',
): Promise<PortAnswer> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, localAddress });
    const end = (answer: PortAnswer): void => {
      socket.destroy();
      resolve(answer);
    };
    // The time in which this process stalls must not count against the port. So the timeout starts again with the
    // attempt, and an answer that has arrived already is read first, be it of the port or of the name's lookup.
    let verdict: NodeJS.Immediate | undefined;
    socket.setTimeout(timeoutMs);
    socket.on('timeout', () => (verdict = setImmediate(() => end('silent'))));
    socket.on('connectionAttempt', () => {
      clearImmediate(verdict);
      socket.setTimeout(timeoutMs);
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED' ? 'refused' : unreachable));
    socket.on('connect', () => end('open'));
  });
}
