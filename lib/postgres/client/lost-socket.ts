// Recognises a running server whose Unix socket is gone.
import { replaceWildcard } from '../../host/network/address.ts';
import type { PidFile } from '../server/pidfile.ts';
import { probePostmaster } from './ssl-probe.ts';
import type { SessionFailure } from './failure.ts';
import type { ConnectionTarget } from './session.ts';

/**
 * Returns a lockout if only the Unix socket is unusable: it was removed or its permissions were changed, and the server
 * still answers over TCP. Returns any other failure unchanged.
 */
export async function checkForLostSocket(
  failure: SessionFailure,
  { host, port, timeoutMs }: ConnectionTarget,
  pidFile: PidFile | undefined,
): Promise<SessionFailure> {
  const address = pidFile?.status === 'ready' ? pidFile.listenAddress : undefined;
  const isUnusable = /^connect (ENOENT|ENOTDIR|EACCES|ECONNREFUSED) \//.test(failure.message);
  if (address === undefined || !isUnusable) return failure;
  const answer = await probePostmaster({ host: replaceWildcard(address), port }, timeoutMs);
  const message = `the socket file ${host}/.s.PGSQL.${port} is missing or not accessible`;
  return answer === 'answers' ? { kind: 'refused', message, lockout: 'socket' } : failure;
}
