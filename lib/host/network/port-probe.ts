// Tests whether a TCP port accepts connections.
import { connect } from 'node:net';

/** Returns true if the port accepts a connection within `timeoutMs`. The probe sends no data. */
export function canConnect(
  target: { readonly host: string; readonly port: number },
  timeoutMs: number,
): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: target.host, port: target.port });
    const end = (reached: boolean): void => {
      socket.destroy();
      resolve(reached);
    };
    socket.setTimeout(timeoutMs, () => end(false));
    socket.on('error', () => end(false)).on('connect', () => end(true));
  });
}
