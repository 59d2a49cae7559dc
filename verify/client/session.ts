// Opens the database connections for the test clients of a drill, which is a failure that `cfha verify` causes on
// purpose.
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { limits } from '../../lib/limits.ts';
import type { PasswordMethod } from '../../lib/postgres/client/authentication.ts';
import { openSession as openGuardedSession, type Session } from '../../lib/postgres/client/session.ts';

export type { Session } from '../../lib/postgres/client/session.ts';
export type DatabaseTarget = Readonly<{
  host: string;
  port: number;
  database: string;
  user: string;
  password?: string;
  /** The weakest authentication method that the client accepts; undefined: SCRAM. */
  passwords?: PasswordMethod;
  /**
   * The CA certificate. If it is set, the session uses TLS and verifies that the server's certificate matches its
   * address.
   */
  ca?: string;
  /**
   * Applies only if `ca` is not set. True: the session tries TLS first, and accepts any certificate. False: the session
   * uses no TLS.
   */
  prefersTls?: boolean;
}>;

const connectTimeoutMs = 1000;
export const queryTimeoutMs = 2000;

export function openDrillSession(target: DatabaseTarget, timeoutMs = queryTimeoutMs): Promise<Session> {
  return openGuardedSession({
    ...target,
    as: getOwnIdentity(),
    application: 'cfha verify',
    timeoutMs,
    connectMs: connectTimeoutMs,
    maxBytes: limits.drillResult.max,
  });
}
