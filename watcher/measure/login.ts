// Tries a new replication login at the primary, with the standby's password and its test of the certificate. An open stream outlives both.
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findPrimaryNode, getNodeName } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { SessionFailure } from '../../lib/postgres/client/failure.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { readPrimaryTarget } from '../../status/collect/commit/on-primary.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import { loginTopic, type ReplicationLogin } from '../../status/facts/topics/network.ts';
import { isSettled, type MeasureContext, type Measurer } from '../measurer.ts';

/** The server logs each refusal. */
const unsupportedPauseMs = 300_000;

/** Returns `unsupported` for options that only libpq has. */
async function tryLogin({
  view,
  exec,
  node,
  log,
}: MeasureContext): Promise<SessionFailure | 'unsupported' | undefined> {
  const context = await createMonitorContext(view, exec, node);
  if (context === undefined) throw new OperationalError('it has no user for PostgreSQL');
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
function describeRefusal({ kind, lockout, message }: SessionFailure): ReplicationLogin['failure'] {
  if (lockout !== undefined) return { at: 'authentication', message };
  return kind === 'failed' && /certificate|SSL|TLS/.test(message) ? { at: 'handshake', message } : undefined;
}

/** cfha's sessions lack some of libpq's ways to log in. So a refusal counts only after a success, or if it is about the password. */
export function createLoginMeasurer(): Measurer<ReplicationLogin> {
  let [hasWorked, resumeMs] = [false, 0];
  let last: ReplicationLogin | undefined;
  const logIn = async (context: MeasureContext, primary: string): Promise<ReplicationLogin | undefined> => {
    const result = await tryLogin(context);
    hasWorked ||= result === undefined;
    if (result === undefined) return { primary };
    const failure = result === 'unsupported' ? undefined : describeRefusal(result);
    if (result === 'unsupported' || failure === undefined) return undefined;
    if (hasWorked || result.lockout === 'password') return { primary, failure };
    resumeMs = monotonicMs() + unsupportedPauseMs;
    return undefined;
  };
  const measure = async (context: MeasureContext): Promise<ReplicationLogin | undefined> => {
    const primary = getNodeName(findPrimaryNode(context.view));
    last =
      isSettled(context) && !isSameNode(primary, context.node) && monotonicMs() >= resumeMs
        ? await logIn(context, primary)
        : undefined;
    return last;
  };
  return {
    topic: loginTopic,
    intervalMs: 25_000,
    limitMs: 15_000,
    measure,
    isUrgent: () => last?.failure !== undefined,
  };
}
