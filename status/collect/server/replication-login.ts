// Tries a new replication login at the primary, with the standby's password and its test of the certificate. An open stream outlives both.
import type { ActionContext } from '../../../agent/context.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { SessionFailure } from '../../../lib/postgres/client/failure.ts';
import { query } from '../../../lib/postgres/client/session.ts';
import { readPrimaryTarget } from '../commit/on-primary.ts';
import type { ReplicationLogin } from '../../facts/topics/network.ts';

/** Returns `unsupported` for options that only libpq has. */
export async function tryReplicationLogin(
  context: ActionContext,
  log: (line: string) => void,
): Promise<SessionFailure | 'unsupported' | undefined> {
  try {
    const target = await readPrimaryTarget(context);
    const login = {
      ...target,
      application: 'cfha test login',
      settings: 'none',
      timeoutMs: 5000,
      replication: { onWarning: log },
    } as const;
    const [answer] = await query(login, () => undefined);
    return answer !== undefined && 'failure' in answer ? answer.failure : undefined;
  } catch (error) {
    if (error instanceof OperationalError) return 'unsupported';
    throw error;
  }
}

/** Other measurements report a server that is silent, starting or full. */
export function describeRefusedLogin({ kind, lockout, message }: SessionFailure): ReplicationLogin['failure'] {
  if (lockout !== undefined) return { at: 'authentication', message };
  return kind === 'failed' && /certificate|SSL|TLS/.test(message) ? { at: 'handshake', message } : undefined;
}
