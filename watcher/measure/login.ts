// Repeats the test of this standby's replication login.
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findPrimaryNode, getNodeName } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import { describeRefusedLogin, tryReplicationLogin } from '../../status/collect/server/replication-login.ts';
import { loginTopic, type ReplicationLogin } from '../../status/facts/topics/network.ts';
import { isSettled, type MeasureContext, type Measurer } from '../measurer.ts';

/** The server logs each refusal. */
const unsupportedPauseMs = 300_000;

async function tryLogin({ view, exec, node, log }: MeasureContext): ReturnType<typeof tryReplicationLogin> {
  const context = await createMonitorContext(view, exec, node);
  if (context === undefined) throw new OperationalError('it has no user for PostgreSQL');
  return tryReplicationLogin(context, log);
}

/** cfha's sessions lack some of libpq's ways to log in. So a refusal counts only after a success, or if it is about the password. */
export function createLoginMeasurer(): Measurer<ReplicationLogin> {
  let [hasWorked, resumeMs] = [false, 0];
  let last: ReplicationLogin | undefined;
  const logIn = async (context: MeasureContext, primary: string): Promise<ReplicationLogin | undefined> => {
    const result = await tryLogin(context);
    hasWorked ||= result === undefined;
    if (result === undefined) return { primary };
    const failure = result === 'unsupported' ? undefined : describeRefusedLogin(result);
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
