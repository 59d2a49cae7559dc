// Parses the environment variables with which Pacemaker calls the agent into typed values, and collects an error for
// each invalid one.
import {
  parameters as declared,
  type ParameterDeclaration,
  type ParameterName,
  type ParameterValues,
} from '../meta/parameters.ts';
import { parameterTypes } from '../meta/parameter-types.ts';
import { parseReaders, readersAttribute, type Reader } from '../lib/pacemaker/node-roles.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export type Notification = {
  readonly type: 'pre' | 'post';
  readonly operation: 'start' | 'stop' | 'promote' | 'demote';
  /** Names of nodes, in lower case. */
  readonly promoting: readonly string[];
  readonly demoting: readonly string[];
  readonly starting: readonly string[];
  readonly stopping: readonly string[];
  readonly promoted: readonly string[];
};

/**
 * One call of the agent by Pacemaker, parsed from the environment variables: the resource, its parameters and the
 * time-out.
 */
export type AgentCall = {
  /** The name of the resource without its instance number: `postgresql` for `postgresql:1`. */
  readonly resource: string;
  readonly instance: string;
  /** This node's name in lower case, as the pgsql agent writes it. */
  readonly node: string;
  readonly parameters: ParameterValues;
  /** The major version of the data directory, from PG_VERSION. A start without data has that of the programs. */
  readonly serverMajor?: number | undefined;
  /** The directory of the agent's own state files, for all resources. The directory belongs to root. */
  readonly stateFolder: string;
  /** Set if this node was a reader when Pacemaker scheduled the action. The CIB has the present role. */
  readonly reader?: Reader | undefined;
  /** The names in node_list, in lower case. */
  readonly members: readonly string[];
  /** True for a probe: a monitor without an interval. */
  readonly probe: boolean;
  readonly promotable: boolean;
  /** True for validate-all with OCF_CHECK_LEVEL 10, which also checks the files and users of this node. */
  readonly thorough: boolean;
  readonly timeoutMs: number;
  readonly notification: Notification | undefined;
  /**
   * True if Pacemaker reports that no other instance runs. No other node can then get newer data, so a demotion may
   * remove PGSQL.lock.
   */
  readonly alone: boolean;
};

/**
 * Returns the resource's parameters, and an error message for each invalid one. An invalid value is replaced by the
 * default. An empty value means the default too, unless the parameter is a string.
 */
export function readParameters(env: Environment): {
  readonly parameters: ParameterValues;
  readonly problems: readonly string[];
} {
  const problems: string[] = [];
  const read = ([name, { type, default: fallback }]: [string, ParameterDeclaration]): [string, unknown] => {
    const given = env[`OCF_RESKEY_${name}`];
    const raw = given === undefined || (given === '' && type !== 'string') ? fallback : given;
    const value = parameterTypes[type].read(raw);
    if (value === undefined) problems.push(`${name}="${raw}" is not ${parameterTypes[type].expects}`);
    return [name, value ?? parameterTypes[type].read(fallback)];
  };
  const values = Object.fromEntries(Object.entries<ParameterDeclaration>(declared).map(read)) as Record<
    ParameterName,
    unknown
  >;
  if (values.config === declared.config.default) values.config = `${String(values.pgdata)}/postgresql.conf`;
  return { parameters: values as ParameterValues, problems };
}

const readMetaVariable = (env: Environment, key: string): string | undefined => env[`OCF_RESKEY_CRM_meta_${key}`];
const splitNodeNames = (text: string | undefined): readonly string[] =>
  (text ?? '').toLowerCase().split(/\s+/).filter(Boolean);

/**
 * Parses Pacemaker's call from the environment variables. The result lacks the node's name, because finding the name
 * may need a run of crm_node.
 */
export function readAgentCall(
  env: Environment,
  parameters: ParameterValues,
  defaultTimeoutMs: number,
): Omit<AgentCall, 'node'> {
  const instance = env['OCF_RESOURCE_INSTANCE'] ?? 'undef';
  return {
    resource: instance.replace(/:.*$/, ''),
    instance,
    parameters,
    stateFolder: env['CFPGSQL_STATE'] ?? '/var/lib/cfha/cfpgsql',
    reader: readOwnReader(env),
    members: splitNodeNames(parameters.node_list),
    probe: parseNumberOrZero(readMetaVariable(env, 'interval')) === 0,
    promotable:
      readMetaVariable(env, 'promotable') === 'true' || parseNumberOrZero(readMetaVariable(env, 'master_max')) > 0,
    thorough: (env['OCF_CHECK_LEVEL'] ?? env['OCF_RESKEY_OCF_CHECK_LEVEL']) === '10',
    timeoutMs: parseNumberOrZero(readMetaVariable(env, 'timeout')) || defaultTimeoutMs,
    notification: readNotification(env),
    alone: readUnpromotedNodes(env) === ' ',
  };
}

/**
 * Returns how many ms before Pacemaker's time-out the agent ends. The agent ends early because Pacemaker shows no exit
 * reason for an action that has timed out.
 */
export function calculateTimeoutMarginMs({ timeoutMs }: Pick<AgentCall, 'timeoutMs'>): number {
  return Math.min(3000, timeoutMs / 10);
}

/**
 * Subtracts the age of this process (`startupMs`, rounded down to seconds) from the call's time-out. Pacemaker's
 * time-out runs from the start of the process, and an overloaded node needs seconds to load the executable. At most
 * half of the time-out is subtracted, because the age can be too high. A long-running shell that starts the agent by
 * `exec` passes its own age on.
 */
export function deductStartup<Call extends Pick<AgentCall, 'timeoutMs'>>(call: Call, startupMs: number): Call {
  const seconds = Math.floor(Math.min(startupMs, call.timeoutMs / 2) / 1000);
  return seconds > 0 ? { ...call, timeoutMs: call.timeoutMs - seconds * 1000 } : call;
}

/**
 * Returns 0 for a missing or invalid number: in Pacemaker's meta-attributes, 0 and a missing value both mean "not set".
 */
function parseNumberOrZero(text: string | undefined): number {
  return Math.max(0, Number(text ?? '0')) || 0;
}

/**
 * Returns Pacemaker's list of unpromoted nodes; a single space means an empty list. Undefined means that Pacemaker has
 * passed no list, so other instances may be running.
 */
function readUnpromotedNodes(env: Environment): string | undefined {
  return readMetaVariable(env, 'notify_slave_uname') ?? readMetaVariable(env, 'notify_unpromoted_uname');
}

function readNotification(env: Environment): Notification | undefined {
  const type = readMetaVariable(env, 'notify_type');
  const operation = readMetaVariable(env, 'notify_operation');
  if (!isOneOf(type, ['pre', 'post']) || !isOneOf(operation, ['start', 'stop', 'promote', 'demote'])) return undefined;
  return {
    type,
    operation,
    promoting: splitNodeNames(readMetaVariable(env, 'notify_promote_uname')),
    demoting: splitNodeNames(readMetaVariable(env, 'notify_demote_uname')),
    starting: splitNodeNames(readMetaVariable(env, 'notify_start_uname')),
    stopping: splitNodeNames(readMetaVariable(env, 'notify_stop_uname')),
    promoted: splitNodeNames(
      readMetaVariable(env, 'notify_master_uname') ?? readMetaVariable(env, 'notify_promoted_uname'),
    ),
  };
}

function isOneOf<T extends string>(text: string | undefined, options: readonly T[]): text is T {
  return (options as readonly (string | undefined)[]).includes(text);
}

/** Returns true if rep_mode is sync or async, the two modes that need a promotable clone. */
export function isReplicated(call: Pick<AgentCall, 'parameters'>): boolean {
  return call.parameters.rep_mode === 'sync' || call.parameters.rep_mode === 'async';
}

/**
 * Returns true if the agent acts on the notifications after a demotion and a promotion. Pacemaker waits for them, and
 * so do the clients. Two nodes with election=published need neither: the promotion deletes the new primary's position,
 * and the standby's next monitor its own.
 */
export function needsRoleNotifications({ parameters, members }: Pick<AgentCall, 'parameters' | 'members'>): boolean {
  return parameters.election !== 'published' || members.length > 2;
}

/** Returns the other nodes of node_list, in the order of that list. */
export function listPeers(call: AgentCall): readonly string[] {
  return call.members.filter((name) => name !== call.node);
}

function readOwnReader(env: Environment): Reader | undefined {
  const readers = parseReaders({ [readersAttribute]: env['OCF_RESKEY_CRM_meta_cfha_readers'] ?? '' });
  return readers.get((env['OCF_RESKEY_CRM_meta_on_node'] ?? '').toLowerCase());
}
