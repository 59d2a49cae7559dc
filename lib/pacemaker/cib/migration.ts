// Replaces the agent of a running resource: builds the commands, and reads the progress of the replacement from the
// CIB.
import type { Argv } from '../../host/processes/exec.ts';
import { children, descendants, getElementId, readNvpairs, type Element, type Values } from './element.ts';
import { selectFinishedOperations, listHistoryEntries, isMonitored, listOperations } from './operations.ts';
import { readMaintenance } from './pause.ts';
import { parseCib } from './sections.ts';
import type { AgentName } from '../../../meta/agent-names.ts';
import { parseReaders } from '../node-roles.ts';
import { buildCluster } from './state.ts';

/** Returns the command that deletes a cluster property, so that its default applies. crm_attribute(8) */
export function deletePropertyArgv(name: string): Argv {
  return ['crm_attribute', '--type=crm_config', `--name=${name}`, '--delete'];
}

/**
 * Returns the command that replaces the agent of a resource and leaves the rest of its configuration unchanged.
 * cibadmin(8)
 */
export function setAgentArgv(resource: string, agent: AgentName): Argv {
  const xml = `<primitive id="${resource}" class="ocf" provider="${agent.provider}" type="${agent.type}"/>`;
  return ['cibadmin', '--modify', '--scope=resources', `--xml-text=${xml}`];
}

/** Returns the command that sets a parameter of a resource, or deletes it. crm_resource(8) */
export function setParameterArgv(resource: string, name: string, value: string | undefined): Argv {
  const what =
    value === undefined ? [`--delete-parameter=${name}`] : [`--set-parameter=${name}`, `--parameter-value=${value}`];
  return ['crm_resource', `--resource=${resource}`, ...what];
}

export function setAgentInFileArgv(file: string, resource: string, agent: AgentName): Argv {
  return ['env', `CIB_file=${file}`, ...setAgentArgv(resource, agent)];
}

/**
 * Two CIB files that `cfha adopt` writes when it takes over an existing cluster: the CIB as found, and the CIB with the
 * planned changes. `cfha migrate` applies the difference between the files to the cluster when it replaces the agent.
 */
export type AdoptionCibFiles = { readonly former: string; readonly adopted: string };

/** Returns the names of the two CIB files that `cfha adopt` keeps in a folder. */
export function buildAdoptionCibPaths(folder: string): AdoptionCibFiles {
  return { former: `${folder}/former.xml`, adopted: `${folder}/adopted.xml` };
}

/**
 * Returns the command that deletes a resource's operation history on a node, so that Pacemaker probes the resource
 * again. The command omits --force, because that option would limit the probe to one instance of a clone.
 * crm_resource(8)
 */
export function refreshResourceArgv(resource: string, node: string): Argv {
  return ['crm_resource', '--refresh', `--resource=${resource}`, `--node=${node}`];
}

/** The last operation of a resource on a node, with the name of the agent that ran the operation. */
export type LastOperation = AgentName & {
  /** The OCF exit code that a monitor would return after this operation, such as 7 (not running) after a stop. */
  readonly code: number | undefined;
  /** True if a recurring monitor runs on the node. In maintenance mode none runs. */
  readonly recurring: boolean;
};

export type ResourceState = {
  readonly agent: AgentName | undefined;
  readonly parameters: Values;
  readonly hasReaders?: true | undefined;
  readonly lacksFencing?: true | undefined;
  readonly maintenance: boolean;
  /**
   * The last operation of the resource on each online node, by node name; undefined if the resource has not been probed
   * there yet.
   */
  readonly probes: Readonly<Record<string, LastOperation | undefined>>;
};

/**
 * Returns the agent, the parameters and the state of one resource. Throws `OperationalError` if the text is not a CIB.
 * `now`: the time in ms since 1970, which decides whether a `cfha pause` (maintenance mode with an end time) has ended.
 */
export function parseResourceState(xml: string, resource: string, now = 0): ResourceState {
  const cib = parseCib(xml);
  const { resources, options, status } = cib;
  const primitive = descendants(resources, 'primitive').find((element) => getElementId(element) === resource);
  const { provider, type } = primitive?.attributes ?? {};
  const online = children(status, 'node_state').filter(({ attributes }) => attributes['join'] === 'member');
  return {
    agent: provider === undefined || type === undefined ? undefined : { provider, type },
    parameters: readNvpairs(children(primitive, 'instance_attributes')),
    hasReaders: parseReaders(readNvpairs(children(primitive, 'meta_attributes'))).size > 0 || undefined,
    lacksFencing: !buildCluster(cib, resource).fencing || undefined,
    maintenance: readMaintenance(options, now).maintenance,
    probes: Object.fromEntries(
      online.map((state) => [state.attributes['uname'] ?? '', findLastOperation(state, resource)]),
    ),
  };
}

function findLastOperation(nodeState: Element, resource: string): LastOperation | undefined {
  const [entry] = listHistoryEntries(nodeState, resource);
  if (entry === undefined) return undefined;
  const operations = listOperations(nodeState, resource);
  const finished = selectFinishedOperations(operations).filter((one) => one['operation'] !== 'notify');
  const recurring = isMonitored(operations);
  const { provider = '', type = '' } = entry.attributes;
  return { provider, type, code: deriveMonitorCode(finished.at(-1)), recurring };
}

/**
 * Returns the exit code that a monitor would return after an operation: 8 after a successful promote, 7 after a
 * successful stop.
 */
function deriveMonitorCode(operation: Values | undefined): number | undefined {
  const code = Number(operation?.['rc-code'] ?? NaN);
  if (Number.isNaN(code)) return undefined;
  switch (operation?.['operation']) {
    case 'promote':
      return code === 0 ? 8 : code;
    case 'stop':
      return code === 0 ? 7 : code;
    default: // monitor, start, demote
      return code;
  }
}
