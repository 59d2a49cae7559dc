// Reads the state of the cluster from one CIB: a consistent snapshot of nodes, roles and node attributes. crm_mon is
// not used, because its output changes far more between releases than the format of the CIB. Source: Pacemaker
// Explained, "Status -- Here be dragons": node_state, transient_attributes.
import type { AttributeLifetime } from '../../../meta/attributes.ts';
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { child, children, descendants, getElementId, readNvpairs, type Element, type Values } from './element.ts';
import {
  listOperations,
  findInstanceRole,
  findPendingOperation,
  hasFailed,
  isMonitored,
  type InstanceRole,
} from './operations.ts';
import { parseXmlDocument } from './xml-parser.ts';
import { expectCibadminSuccess, parseCibadminOutput, type Cib } from './sections.ts';
import { isFencingEnabled } from './values.ts';
import { parseReaders, type Reader } from '../node-roles.ts';
import { listTurnedOff } from '../../../meta/automatic/turn-off.ts';
import { parseFetchLimit } from '../../../meta/wal/unsent.ts';

export type ClusterNode = {
  /**
   * The node name as the CIB spells it. The keys of `Cluster.nodes` are in lower case, for compatibility with the agent
   * ocf:heartbeat:pgsql, which compares names in lower case.
   */
  readonly name: string;
  readonly online: boolean;
  /**
   * True if the node is in Corosync's membership. Such a node can still be offline, if its Pacemaker does not run or
   * does not answer.
   */
  readonly inMembership: boolean;
  /**
   * The state that Pacemaker expects: `down` after a shutdown or a successful fencing, otherwise `member`. An offline
   * node with `member` is lost and not fenced yet.
   */
  readonly expected: 'member' | 'down' | undefined;
  readonly attributes: Readonly<Record<AttributeLifetime, Values>>;
  /** The role of the resource’s instance on the node; undefined if it does not run there. */
  readonly role: InstanceRole | undefined;
  /** True while Pacemaker waits for the start of the instance. */
  readonly isStarting?: true;
  /** True from the instance's promotion until its first monitor. */
  readonly isJustPromoted?: true;
  /** True from a failure of the instance until its next successful operation, such as the stop. */
  readonly isFailing?: true;
  /** Set if the node is never promoted and never synchronous. */
  readonly reader?: Reader | undefined;
};

type AttributeChange = {
  readonly lifetime: AttributeLifetime;
  readonly name: string;
  readonly value: string | undefined;
};

/** Returns the node with one attribute changed, or deleted if the new value is undefined. */
export function changeNodeAttribute<N extends ClusterNode>(node: N, { lifetime, name, value }: AttributeChange): N {
  const entries = Object.entries(node.attributes[lifetime]).filter(([known]) => known !== name);
  if (value !== undefined) entries.push([name, value]);
  const values = Object.fromEntries(entries);
  const { forever, reboot } = node.attributes;
  const attributes = lifetime === 'forever' ? { forever: values, reboot } : { forever, reboot: values };
  return { ...node, attributes };
}

export type Cluster = {
  readonly nodes: Readonly<Record<string, ClusterNode>>;
  readonly quorate: boolean;
  /** False if fencing is disabled: `stonith-enabled=false`, since Pacemaker 3.0.2 also `fencing-enabled=false`. */
  readonly fencing: boolean;
  /** True if Pacemaker continues without quorum (`no-quorum-policy=ignore`). */
  readonly ignoresQuorum?: true;
  /** The automatic actions that are turned off, if there are any. */
  readonly turnedOff?: readonly string[];
  /** How long a promotion may fetch unsent WAL, if that is not the default. */
  readonly fetchSeconds?: number;
};

/**
 * The command that prints this node’s copy of the whole CIB. Since Pacemaker 2.0 a query without `--node` is answered
 * locally.
 */
export const queryCibArgv: Argv = ['cibadmin', '--query'];

/**
 * Returns the command that prints the permanent attributes of all nodes from another node’s copy of the CIB.
 * cibadmin(8)
 */
export function queryNodesArgv(node: string): Argv {
  return ['cibadmin', '--query', `--node=${node}`, '--scope=nodes'];
}

/**
 * Returns the permanent attributes of each node, by its name in lower case, from the output of `queryNodesArgv`. Throws
 * `OperationalError`.
 */
export function parseNodesAttributes(result: Result): Readonly<Record<string, Values>> {
  expectCibadminSuccess(result);
  const nodes = parseXmlDocument(result.stdout);
  if (nodes.name !== 'nodes') throw new OperationalError(`cibadmin printed <${nodes.name}> instead of <nodes>`);
  return Object.fromEntries(
    children(nodes, 'node').map((node) => [node.attributes['uname']?.toLowerCase() ?? '', readNodeAttributes(node)]),
  );
}

/**
 * Returns the state of the cluster from the output of `queryCibArgv`. Throws `OperationalError` if the text is not a
 * complete CIB.
 */
export function parseCluster(result: Result, resource: string): Cluster {
  return buildCluster(parseCibadminOutput(result), resource);
}

/** Returns the state of the cluster, with the role of one resource on each node. */
export function buildCluster({ attributes, nodes, resources, status, properties }: Cib, resource: string): Cluster {
  const primitive = descendants(resources, 'primitive').find((one) => getElementId(one) === resource);
  const readers = parseReaders(readNvpairs(children(primitive, 'meta_attributes')));
  const owners = [...children(resources, 'clone'), ...children(resources, 'master')].filter((clone) =>
    descendants(clone, 'primitive').some((one) => one === primitive),
  );
  const metas = [...owners, primitive].map((one) => readNvpairs(children(one, 'meta_attributes')));
  const turnedOff = metas.flatMap(listTurnedOff);
  const fetchSeconds = metas.map(parseFetchLimit).find((seconds) => seconds !== undefined);
  const states = new Map(
    children(status, 'node_state').map((state) => [state.attributes['uname']?.toLowerCase(), state]),
  );
  const entries = children(nodes, 'node').map((node): [string, ClusterNode] => {
    const name = (node.attributes['uname'] ?? '').toLowerCase();
    const found = readClusterNode(node, states.get(name), resource);
    const reader = readers.get(name);
    return [name, reader === undefined ? found : { ...found, reader }];
  });
  return {
    nodes: Object.fromEntries(entries),
    quorate: attributes['have-quorum'] === '1',
    fencing: isFencingEnabled(properties),
    ...(properties['no-quorum-policy']?.toLowerCase() === 'ignore' ? { ignoresQuorum: true } : {}),
    ...(turnedOff.length > 0 ? { turnedOff } : {}),
    ...(fetchSeconds === undefined ? {} : { fetchSeconds }),
  };
}

function readClusterNode(node: Element, state: Element | undefined, resource: string): ClusterNode {
  const online = state !== undefined && isOnline(state.attributes);
  return {
    name: node.attributes['uname'] ?? '',
    online,
    inMembership: state !== undefined && isStateFlagSet(state.attributes['in_ccm'], 'true'),
    expected: readExpectedState(state?.attributes['expected']),
    attributes: { forever: readNodeAttributes(node), reboot: readNodeAttributes(child(state, 'transient_attributes')) },
    role: online ? findInstanceRole(listOperations(state, resource)) : undefined,
    ...(online ? readInstanceProgress(state, resource) : {}),
  };
}

function readInstanceProgress(
  state: Element,
  resource: string,
): Pick<ClusterNode, 'isStarting' | 'isJustPromoted' | 'isFailing'> {
  if (findPendingOperation(state, resource) === 'start') return { isStarting: true };
  if (hasFailed(state, resource, ['0', '7', '8'])) return { isFailing: true };
  const operations = listOperations(state, resource);
  return findInstanceRole(operations) === 'Promoted' && !isMonitored(operations) ? { isJustPromoted: true } : {};
}

/**
 * Returns true if the node is in Corosync's membership and in Pacemaker's process group, and has joined the controller.
 * Since Pacemaker 2.1.7, `in_ccm` and `crmd` are timestamps, and 0 means false.
 */
function isOnline(state: Values): boolean {
  return (
    isStateFlagSet(state['in_ccm'], 'true') && isStateFlagSet(state['crmd'], 'online') && state['join'] === 'member'
  );
}

/**
 * Returns true if an attribute of node_state equals `word`, or is a timestamp other than 0 (Pacemaker 2.1.7 and later).
 */
function isStateFlagSet(value: string | undefined, word: string): boolean {
  return value === word || (value !== undefined && /^[1-9]\d*$/.test(value));
}

function readExpectedState(text: string | undefined): ClusterNode['expected'] {
  return text === 'member' || text === 'down' ? text : undefined;
}

function readNodeAttributes(owner: Element | undefined): Values {
  return readNvpairs(children(owner, 'instance_attributes'));
}
