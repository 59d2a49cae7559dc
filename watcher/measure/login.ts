// Repeats the test of this standby's replication login.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findPrimaryNode, getNodeName } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { createMonitorContext } from '../../status/collect/server/local-query.ts';
import { createLoginTester } from '../../status/collect/server/replication-login.ts';
import { loginTopic, type ReplicationLogin } from '../../status/facts/topics/network.ts';
import { isSettled, longRestMs, type MeasureContext, type Measurer } from '../measurer.ts';

export function createLoginMeasurer(): Measurer<ReplicationLogin> {
  const testLogin = createLoginTester();
  let failure: ReplicationLogin['failure'];
  const measure = async (context: MeasureContext): Promise<ReplicationLogin | undefined> => {
    const { view, exec, node, log } = context;
    const primary = getNodeName(findPrimaryNode(view));
    failure = undefined;
    if (!isSettled(context) || isSameNode(primary, node)) return undefined;
    const asAgent = await createMonitorContext(view, exec, node);
    if (asAgent === undefined) throw new OperationalError('it has no user for PostgreSQL');
    failure = await testLogin(asAgent, log);
    return { primary, failure };
  };
  return {
    topic: loginTopic,
    intervalMs: 25_000,
    limitMs: 15_000,
    restMs: longRestMs,
    measure,
    isUrgent: () => failure !== undefined,
  };
}
