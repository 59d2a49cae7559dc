// The steps of `cfha migrate`. In maintenance mode, the new agent probes PostgreSQL on all nodes. If the new agent
// finds the same roles as the old agent, maintenance mode ends. If the roles differ, the old agent is restored before
// maintenance mode ends.
import { getOwn } from '../../lib/own-property.ts';
import type { ResourceState } from '../../lib/pacemaker/cib/migration.ts';
import { parametersUnknownToPgsql } from '../../meta/parameters.ts';
import { formatAgentName, isOwnAgent, ownAgent, type AgentName } from '../../meta/agent-names.ts';

export const agentNames = {
  pgsql: { provider: 'heartbeat', type: 'pgsql' },
  cfpgsql: ownAgent,
} as const satisfies Record<string, AgentName>;

export type TargetAgent = keyof typeof agentNames;

/**
 * Returns which of the two agents has this name; undefined for any other agent. `ocf:cfha:pgsql` is an alias of
 * cfpgsql, although its type is `pgsql`.
 */
export function classifyAgent(agent: AgentName | undefined): TargetAgent | undefined {
  if (agent === undefined) return undefined;
  if (isOwnAgent(formatAgentName(agent))) return 'cfpgsql';
  return agent.type === agentNames.pgsql.type ? 'pgsql' : undefined;
}

/**
 * One step of `cfha migrate`. `finished` ends the migration. `refused` restores the old agent if necessary, and then
 * ends the migration.
 */
export type MigrationStep =
  | { readonly do: 'maintenance on' | 'maintenance off' }
  | { readonly do: 'refresh'; readonly node: string }
  | { readonly do: 'set agent'; readonly agent: AgentName }
  | { readonly do: 'set go_alone'; readonly value: 'unproven' | undefined }
  | { readonly do: 'wait'; readonly for: string }
  /** `endedEarly`: another administrator has ended maintenance mode, so Pacemaker may have restarted PostgreSQL. */
  | { readonly do: 'finished'; readonly nothingDone: boolean; readonly endedEarly?: true }
  | { readonly do: 'refused'; readonly because: string };

/** The steps taken so far, and the exit code of each node's monitor before the first step. */
export type MigrationProgress = {
  readonly resource: string;
  readonly target: TargetAgent;
  readonly done: readonly MigrationStep[];
  readonly before: MonitorExitCodes;
  /** The agent's name before the first step. A rollback restores this name. */
  readonly firstAgent?: AgentName | undefined;
  /** Why the old agent is being restored; undefined unless a rollback has started. */
  readonly rollback?: string;
  /** True if the migration also replaces the resource's parameters. */
  readonly replacesParameters?: boolean;
};

/** The exit code of the agent's monitor on each node. 8: promoted; 0: unpromoted. */
export type MonitorExitCodes = Readonly<Record<string, number | undefined>>;

export function listMonitorExitCodes(running: ResourceState): MonitorExitCodes {
  return Object.fromEntries(Object.entries(running.probes).map(([node, probe]) => [node, probe?.code]));
}

export function nextMigrationStep(running: ResourceState, progress: MigrationProgress): MigrationStep {
  const { target, rollback, firstAgent } = progress;
  const wanted = rollback === undefined ? target : otherAgent(target);
  if (running.agent !== undefined && classifyAgent(running.agent) === wanted)
    return nextStepAfterAgentChange(running, progress, running.agent);
  const name = firstAgent !== undefined && classifyAgent(firstAgent) === wanted ? firstAgent : agentNames[wanted];
  return nextStepBeforeAgentChange(running, progress, name);
}

function includesStep(done: readonly MigrationStep[], what: MigrationStep['do']): boolean {
  return done.some(({ do: move }) => move === what);
}

export function otherAgent(target: TargetAgent): TargetAgent {
  return target === 'pgsql' ? 'cfpgsql' : 'pgsql';
}

function nextStepBeforeAgentChange(
  running: ResourceState,
  progress: MigrationProgress,
  wanted: AgentName,
): MigrationStep {
  const objection = progress.rollback === undefined ? findMigrationObstacle(running, progress) : undefined;
  if (objection !== undefined) return { do: 'refused', because: objection };
  if (!running.maintenance)
    return progress.done.at(-1)?.do === 'maintenance on'
      ? { do: 'wait', for: 'maintenance mode' }
      : { do: 'maintenance on' };
  // Wait for the monitors to stop. A later step refreshes the resource, which deletes the primary's operation history
  // from the CIB. A monitor that still ran on a standby would then find no primary in the CIB, and would start to elect
  // a new one.
  const watched = Object.entries(running.probes).filter(([, probe]) => probe?.recurring === true);
  if (watched.length === 0) return { do: 'set agent', agent: wanted };
  return { do: 'wait', for: `the recurring monitors on ${watched.map(([node]) => node).join(', ')} to end` };
}

function findMigrationObstacle(running: ResourceState, progress: MigrationProgress): string | undefined {
  const { resource, target, done } = progress;
  if (classifyAgent(running.agent) !== otherAgent(target))
    return `the resource's agent is ${describeAgent(running)}, neither pgsql nor cfpgsql`;
  if (running.maintenance && !includesStep(done, 'maintenance on'))
    return describeMaintenanceObstacle(running, { resource, target });
  if (target === 'pgsql' && running.hasReaders)
    return 'pgsql would make a reader synchronous. Give every node the role standby first';
  const unknown = listUnsupportedParameters(running, progress);
  if (unknown.length > 0)
    return `pgsql has no parameter ${unknown.join(', ')}. Remove it first: pcs resource update RESOURCE PARAMETER=`;
  return done.length === 0 ? describeUnhealthyRegion(listMonitorExitCodes(running)) : undefined;
}

/**
 * Returns the resource's parameters that the target agent does not support. The list is empty if the migration also
 * replaces the parameters.
 */
function listUnsupportedParameters(
  running: ResourceState,
  { target, replacesParameters }: MigrationProgress,
): string[] {
  if (target !== 'pgsql' || replacesParameters === true) return [];
  const removed = findGoAloneStep(running, target) === undefined ? [] : ['go_alone'];
  return parametersUnknownToPgsql.filter(
    (name) => getOwn(running.parameters, name) !== undefined && !removed.includes(name),
  );
}

/**
 * Without fencing, cfpgsql can never prove that a lost node is down, and so would neither promote a standby nor stop
 * waiting for one. `go_alone=unproven` keeps the behaviour of pgsql, which does not know that parameter.
 */
export function findGoAloneStep(
  { parameters, lacksFencing }: ResourceState,
  agent: TargetAgent | undefined,
): MigrationStep | undefined {
  if (lacksFencing !== true || parameters['rep_mode'] !== 'sync') return undefined;
  const [value, present] =
    agent === 'cfpgsql' ? (['unproven', undefined] as const) : ([undefined, 'unproven'] as const);
  return parameters['go_alone'] === present ? { do: 'set go_alone', value } : undefined;
}

const endMaintenanceCommand = 'pcs property set maintenance-mode=false';

/** Returns why a cluster that is already in maintenance mode cannot be migrated, and the command to run first. */
function describeMaintenanceObstacle(
  running: ResourceState,
  { resource, target }: Pick<MigrationProgress, 'resource' | 'target'>,
): string {
  // The agent was replaced, but has not probed every node. If maintenance mode ended now, Pacemaker would notice the
  // changed agent and restart PostgreSQL.
  if (hasUnprobedNodes(running)) {
    const there = otherAgent(target) === 'pgsql' ? ' --back' : '';
    return `an earlier change of the agent was interrupted, and the cluster is in maintenance mode; finish that change first: cfha migrate ${resource}${there} --yes`;
  }
  return `the cluster is in maintenance mode: end it first (after cfha pause: cfha resume; otherwise: ${endMaintenanceCommand})`;
}

/** True if there is a node that the configured agent has not probed yet. */
function hasUnprobedNodes(running: ResourceState): boolean {
  return listUnprobedNodes(running).length > 0;
}

function listUnprobedNodes(running: ResourceState): readonly string[] {
  const open = Object.entries(running.probes).filter(
    ([, probe]) => probe?.code === undefined || formatAgentName(probe) !== describeAgent(running),
  );
  return open.map(([node]) => node);
}

function describeUnhealthyRegion(roles: MonitorExitCodes): string | undefined {
  if (isRegionHealthy(roles)) return undefined;
  return `the region is not healthy: one node must be promoted (8) and the others unpromoted (0), but the monitors report ${formatExitCodes(roles)}`;
}

/**
 * True if the monitors report exactly one promoted node (exit code 8), and all other nodes as unpromoted (exit code 0).
 */
function isRegionHealthy(roles: MonitorExitCodes): boolean {
  const all = Object.values(roles);
  return all.filter((code) => code === 8).length === 1 && all.every((code) => code === 8 || code === 0);
}

function formatExitCodes(roles: MonitorExitCodes): string {
  const seen = Object.entries(roles).map(([node, code]) => `${node}: ${code === undefined ? 'unknown' : String(code)}`);
  return seen.join(', ');
}

/** Returns the full name of the configured agent. */
export function describeAgent({ agent }: ResourceState): string {
  return agent === undefined ? 'unknown' : formatAgentName(agent);
}

function nextStepAfterAgentChange(
  running: ResourceState,
  progress: MigrationProgress,
  wanted: AgentName,
): MigrationStep {
  const { done, rollback } = progress;
  if (!running.maintenance) return finishOutsideMaintenance(running, progress, wanted);
  if (done.length === 0 && !hasUnprobedNodes(running))
    return { do: 'refused', because: describeUnfinishedMigration(running, progress) };
  if (rollback !== undefined && !includesStep(done, 'set agent')) return { do: 'maintenance off' };
  const open = listUnprobedNodes(running);
  return open.length > 0 ? nextProbeStep(open, running, progress) : decideAfterProbes(running, progress, wanted);
}

/**
 * Returns the next step after maintenance mode has ended. If another administrator has ended that mode, Pacemaker
 * itself runs the new agent, or restarts PostgreSQL with the new agent. The migration then ends when the agent reports
 * a primary and its standbys.
 */
function finishOutsideMaintenance(
  running: ResourceState,
  progress: MigrationProgress,
  wanted: AgentName,
): MigrationStep {
  const { done } = progress;
  if (!includesStep(done, 'set agent') || includesStep(done, 'maintenance off')) return finishMigration(progress);
  if (hasUnprobedNodes(running) || !isRegionHealthy(listMonitorExitCodes(running)))
    return {
      do: 'wait',
      for: `${wanted.type} to report a primary and its standbys (another administrator has ended maintenance mode)`,
    };
  const end = finishMigration(progress);
  return end.do === 'finished' ? { ...end, endedEarly: true } : end;
}

/**
 * Ends maintenance mode if the probes report the same roles as before, or if this is the rollback. Otherwise starts the
 * rollback.
 */
function decideAfterProbes(
  running: ResourceState,
  { before, rollback }: MigrationProgress,
  { type }: AgentName,
): MigrationStep {
  const wrong = describeRoleChanges(listMonitorExitCodes(running), before);
  if (wrong === undefined || rollback !== undefined) return { do: 'maintenance off' };
  return {
    do: 'refused',
    because: `${type} does not report the expected roles (${wrong}; exit code 5 means that the agent is not installed on that node)`,
  };
}

/**
 * Returns the step that probes the next node. The primary comes last, because the refresh for a probe deletes the
 * node's operation history. While that history still shows a primary, no standby starts to elect a new one.
 */
function nextProbeStep(
  open: readonly string[],
  running: ResourceState,
  { done, replacesParameters }: MigrationProgress,
): MigrationStep {
  // The probes record the parameters, so that Pacemaker restarts nothing because of this change.
  const setting = replacesParameters === true ? undefined : findGoAloneStep(running, classifyAgent(running.agent));
  if (setting !== undefined) return setting;
  const node = open.find((name) => getOwn(running.probes, name)?.code !== 8) ?? open[0] ?? '';
  const since = done.slice(done.findLastIndex(({ do: move }) => move === 'set agent') + 1);
  return since.some((move) => move.do === 'refresh' && move.node === node)
    ? { do: 'wait', for: `the agent to answer on ${node}` }
    : { do: 'refresh', node };
}

/**
 * Returns advice on ending maintenance mode, for the case that an administrator or a killed `cfha migrate` has already
 * replaced the agent.
 */
function describeUnfinishedMigration(running: ResourceState, { resource }: MigrationProgress): string {
  const already = `${resource} has the agent ${describeAgent(running)} already, and the cluster is in maintenance mode`;
  const wrong = describeUnhealthyRegion(listMonitorExitCodes(running));
  return wrong === undefined
    ? `${already}: end it (${endMaintenanceCommand})`
    : `${already}. ${wrong}. Repair that, probe again (crm_resource --refresh --resource=${resource}), then end maintenance mode (${endMaintenanceCommand})`;
}

/**
 * Describes the nodes whose role the new agent reports differently from the old agent; undefined if there are none.
 * `before` has the old agent's results, and might be incomplete if an earlier `cfha migrate` was killed. In that case
 * the function only checks that one node is promoted and all others are unpromoted.
 */
function describeRoleChanges(roles: MonitorExitCodes, before: MonitorExitCodes): string | undefined {
  const known = isRegionHealthy(before);
  const wrong = Object.entries(roles).filter(([node, code]) => known && code !== getOwn(before, node));
  if (wrong.length > 0)
    return wrong
      .map(([node, code]) => `${node}: ${String(code)} instead of ${String(getOwn(before, node))}`)
      .join(', ');
  return isRegionHealthy(roles) ? undefined : formatExitCodes(roles);
}

function finishMigration({ done, rollback }: MigrationProgress): MigrationStep {
  return rollback === undefined
    ? { do: 'finished', nothingDone: done.length === 0 }
    : { do: 'refused', because: rollback };
}

/** Returns the lines that `cfha migrate --plan` prints. */
export function describeMigrationSteps(target: TargetAgent, resource: string): readonly string[] {
  const { provider, type } = agentNames[target];
  return [
    'maintenance mode, for at most ten minutes: Pacemaker starts, stops and monitors nothing; PostgreSQL and the virtual IP keep running',
    `primitive ${resource}: agent ocf:${provider}:${type}`,
    `refresh of ${resource}, one node after the other, the primary last: ${type} probes PostgreSQL`,
    'if the agent finds the same primary and the same standbys: maintenance mode ends',
    `otherwise: agent ocf:${agentNames[otherAgent(target)].provider}:${agentNames[otherAgent(target)].type} again, refresh, and maintenance mode ends`,
  ];
}
