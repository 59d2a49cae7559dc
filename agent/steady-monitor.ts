// Lets the watcher (the service cfha-watcher on each node) answer a recurring monitor without starting the agent, if
// that monitor would change nothing. The watcher takes the same snapshot as the agent, and applies the same rules.
// docs/decisions/0030.
import { monotonicMs } from '../lib/host/clock.ts';
import { findUser, getOwnIdentity } from '../lib/host/identity.ts';
import type { Exec } from '../lib/host/processes/exec.ts';
import { queryCibArgv } from '../lib/pacemaker/cib/state.ts';
import { parameters as declared } from '../meta/parameters.ts';
import { calculateDeadline, readActionCall, readNodeFacts, type ActionContext } from './context.ts';
import { decide } from './decide.ts';
import type { Decision } from './decision.ts';
import { isReplicated, type AgentCall, type Environment } from './invocation.ts';
import { createNodeInterface } from './node-interface.ts';
import { validateAction } from './rules/validate.ts';

/** The exit code of a monitor of a healthy server: `success` for a standby, `promoted` for a primary. */
export type HealthyMonitorExit = 'success' | 'promoted';

/**
 * Returns the result of a recurring monitor if the agent would change nothing and log nothing; undefined if the agent
 * must run. The function changes nothing. `environment`: the variables that Pacemaker has passed to the monitor.
 */
export async function findHealthyMonitorExit(
  environment: Environment,
  exec: Exec,
): Promise<HealthyMonitorExit | undefined> {
  const started = monotonicMs();
  const { call, problems } = await readActionCall('monitor', environment, exec);
  const user = await findUser(call.parameters.pgdba, exec);
  if (user === undefined || problems.length > 0 || !canRepeatMonitorQueries(call)) return undefined;
  if (validateAction('monitor', call, readNodeFacts(call, user, getOwnIdentity().uid)) !== undefined) return undefined;
  const decision = await decideFromOneSnapshot({
    action: 'monitor',
    call,
    user,
    exec,
    deadline: calculateDeadline(call, started),
  });
  return decision && selectHealthyMonitorExit(decision);
}

/**
 * Returns true for a recurring monitor in a replication mode with the default monitor_sql. A custom monitor_sql might
 * write data, and must not run twice. The agent repeats the watcher's queries whenever the watcher cannot answer the
 * monitor.
 */
function canRepeatMonitorQueries(call: AgentCall): boolean {
  return !call.probe && isReplicated(call) && call.parameters.monitor_sql === declared.monitor_sql.default;
}

/**
 * Returns the decision for one snapshot; undefined if that snapshot needs a program other than cibadmin. The
 * restrictions of the watcher's systemd unit could make such a program fail although the server is healthy.
 */
async function decideFromOneSnapshot(context: ActionContext): Promise<Decision | undefined> {
  const refused: string[] = [];
  const exec: Exec = (command) => {
    if (command.argv === queryCibArgv) return context.exec(command);
    refused.push(command.argv[0]);
    return Promise.resolve({ code: undefined, failure: 'not found', stdout: '', stderr: '' });
  };
  const snapshot = await createNodeInterface({ ...context, exec }, () => undefined).look();
  return refused.length === 0 ? decide('monitor', snapshot, context.call) : undefined;
}

/**
 * Returns the exit code if the decision has no step and no reason, and reports a running server. Otherwise returns
 * undefined.
 */
export function selectHealthyMonitorExit({ steps, then, because }: Decision): HealthyMonitorExit | undefined {
  const hasNothingToDo = steps.length === 0 && because === undefined;
  return hasNothingToDo && (then === 'success' || then === 'promoted') ? then : undefined;
}
