// The context that every function of one action needs: Pacemaker's call, the service user and the deadline.
// `cfha explain` uses this context too.
import { monotonicMs } from '../lib/host/clock.ts';
import { readFirstLine } from '../lib/host/files/bounded-read.ts';
import {
  exists,
  isMissing,
  isPrivateFile,
  isExecutableFile,
  canWriteDirectory,
  readText,
} from '../lib/host/files/disk.ts';
import { asPathOwner, asServiceUser } from '../lib/host/files/as-owner.ts';
import type { PrefetchedCib } from './look/prefetch.ts';
import { programPath, type Exec } from '../lib/host/processes/exec.ts';
import { execAs, listGroups, type User } from '../lib/host/identity.ts';
import { localNameArgv } from '../lib/pacemaker/attributes.ts';
import { findMainConfig } from '../lib/postgres/settings/main-config.ts';
import { advertisedActions } from '../meta/actions.ts';
import {
  calculateTimeoutMarginMs,
  readAgentCall,
  readParameters,
  isReplicated,
  type AgentCall,
  type Environment,
} from './invocation.ts';
import type { Action } from './decide.ts';
import { parseServerMajor, serverVersionArgv } from '../lib/postgres/data/base-backup.ts';
import { classifyMissingData, buildDataPaths } from '../lib/postgres/data/data-directory.ts';
import { hasRejoinJob } from './records/rejoin-job.ts';
import { findOtherTmpdirOwner } from './records/tmpdir-owner.ts';
import type { Reason } from './reasons.ts';
import { validateAction, type NodeFacts, type ValidationFailure } from './rules/validate.ts';

export type ActionContext = {
  readonly action: Action;
  readonly call: AgentCall;
  readonly user: User;
  readonly exec: Exec;
  /**
   * The time at which the agent must end, in ms of the monotonic clock. The deadline lies before Pacemaker's time-out.
   */
  readonly deadline: number;
  /**
   * Returns the environment variables of this process. The field is a function, because listing process.env is slow and
   * most actions do not need the variables.
   */
  readonly environment?: () => Environment;
  /** The CIB query that the agent's start script (meta/launcher.ts) has started, if any. */
  readonly prefetched?: PrefetchedCib | undefined;
  /**
   * True in the systemd unit that rewinds or clones this node (the rejoin job). Pacemaker's time-out does not apply to
   * the job's steps. After each step the job waits at most `maxWaitMs` ms, for example for the server to become ready.
   */
  readonly job?: true;
  readonly maxWaitMs?: number;
  /** True for `cfha explain`, which leaves the node's disks unchanged. */
  readonly readOnly?: true;
};

/** Returns the milliseconds until the agent's deadline; 0 after it. */
export function timeLeftMs(context: Pick<ActionContext, 'deadline'>): number {
  return Math.max(0, context.deadline - monotonicMs());
}

/**
 * Returns Pacemaker's call as typed values, and an error message for each invalid parameter. In the returned call, an
 * invalid parameter has its default value.
 */
export async function readActionCall(
  action: string,
  env: Environment,
  exec: Exec,
): Promise<{ call: AgentCall; problems: readonly string[] }> {
  const { parameters, problems } = readParameters(env);
  const node = await readNodeName(env, { parameters }, exec);
  const call = readAgentCall(env, parameters, selectDefaultTimeoutMs(action));
  // `call.probe` so far means only that the call has no interval. Start, stop and other actions have none either, but
  // are not probes.
  const probe = call.probe && action === 'monitor';
  return { call: { ...call, node, probe, serverMajor: readServerMajorVersion(parameters.pgdata) }, problems };
}

function readServerMajorVersion(pgdata: string): number | undefined {
  const text = readFirstLine(`${pgdata}/PG_VERSION`, 16) ?? '';
  return /^\d{2}$/.test(text) ? Number(text) : undefined;
}

/**
 * Takes the major version from the programs if there are no data. A start then clones the node and writes
 * primary_conninfo, whose options depend on that version. Programs that do not answer make the clone fail, with their
 * error.
 */
export async function completeServerMajor(
  call: AgentCall,
  { action, user, exec }: { action: string; user: User | undefined; exec: Exec },
): Promise<AgentCall> {
  if (action !== 'start' || call.serverMajor !== undefined || user === undefined || !isReplicated(call)) return call;
  const version = await execAs(user, exec)({ argv: serverVersionArgv(call.parameters.pgctl), timeoutMs: 10_000 });
  return { ...call, serverMajor: parseServerMajor(version) };
}

/**
 * Returns the node's name, which Pacemaker passes to every action. If an administrator runs the agent by hand in a
 * replication mode, the function gets the name from crm_node.
 */
async function readNodeName(env: Environment, call: Pick<AgentCall, 'parameters'>, exec: Exec): Promise<string> {
  const passedName = env['OCF_RESKEY_CRM_meta_on_node'];
  if (passedName !== undefined && passedName !== '') return passedName.toLowerCase();
  return isReplicated(call) ? (await exec({ argv: localNameArgv, timeoutMs: 5000 })).stdout.trim().toLowerCase() : '';
}

function selectDefaultTimeoutMs(action: string): number {
  return (advertisedActions.find((entry) => entry.name === action)?.timeout ?? 60) * 1000;
}

/** Returns the time at which the agent must end, by the same clock as `startedMs`. */
export function calculateDeadline(call: AgentCall, startedMs: number): number {
  return startedMs + call.timeoutMs - calculateTimeoutMarginMs(call);
}

/**
 * Returns the environment for Pacemaker's command-line tools: the variables that the tools read, and a PATH that finds
 * the tools.
 */
export function buildPacemakerEnvironment(env: Environment): Record<string, string> {
  const known = /^(HA_|PCMK_|CIB_|OCF_ROOT$)/;
  const passed = Object.entries(env).filter(
    (entry): entry is [string, string] => known.test(entry[0]) && entry[1] !== undefined,
  );
  const tools = env['HA_SBIN_DIR'];
  return {
    ...Object.fromEntries(passed),
    PATH: tools === undefined || tools === '' ? programPath : `${tools}:${programPath}`,
  };
}

/**
 * Returns the first failed check of the parameters or of this node; undefined if all checks pass. A stop ignores wrong
 * parameters: if a typing error made a stop fail, the node would be fenced.
 */
export function findValidationFailure(
  action: string,
  problems: readonly string[],
  { call, user, callerUid }: { call: AgentCall; user: User | undefined; callerUid: number },
): ValidationFailure | undefined {
  if (action === 'stop') return undefined;
  const reason: Reason = { code: 'PARAMETERS_WRONG', problems: problems.join('; ') };
  return problems.length > 0
    ? { exit: 'configured', reason }
    : validateAction(action, call, readNodeFacts(call, user, callerUid));
}

/** Returns the facts about this node's users and files that `validateAction` checks. */
export function readNodeFacts(call: AgentCall, user: User | undefined, callerUid: number): NodeFacts {
  const p = call.parameters;
  return {
    user,
    callerUid,
    mayLackData: () => isReplicated(call) && user !== undefined && isMissingDataAllowed(call, user),
    isProgram: isExecutableFile,
    isPrivate: (file) => user !== undefined && asServiceUser(user, () => isPrivateFile(file, user.uid)),
    tmpdirOwner: () => (user === undefined ? undefined : findOtherTmpdirOwner({ call, user })),
    ...(user === undefined ? unknownFileFacts : asServiceUser(user, () => readFileFacts(p, user))),
  };
}

type FileFacts = Pick<NodeFacts, 'configText' | 'runsWithConfig' | 'dataWritable' | 'dataVersion'>;
const unknownFileFacts: FileFacts = { configText: undefined, dataWritable: false, dataVersion: undefined };

function readFileFacts({ config, pgdata }: AgentCall['parameters'], user: User): FileFacts {
  return {
    // The configuration file may exist although the service user cannot read it. The likely cause is then a wrong pgdba
    // or pgdata. So an unreadable file counts as empty, not as missing. Validation then reports that pgdata is not
    // writable, which is closer to the cause.
    configText: readText(config) ?? (isMissing(config) ? undefined : ''),
    runsWithConfig: isMissing(config) && wasStartedWith(config, pgdata),
    dataWritable: canWriteDirectory(pgdata, { uid: user.uid, groups: listGroups(user) }),
    dataVersion: readFirstLine(`${pgdata}/PG_VERSION`, 16),
  };
}

/** The postmaster notes its arguments in postmaster.opts, and removes postmaster.pid when it ends. */
function wasStartedWith(config: string, pgdata: string): boolean {
  const options = readText(`${pgdata}/postmaster.opts`) ?? '';
  return findMainConfig(options) === config && exists(`${pgdata}/postmaster.pid`);
}

/**
 * Returns true if a missing or incomplete data directory is not an error. Data may be missing while a base backup
 * replaces them, or if the parameter rejoin lets the next start repair this node.
 */
function isMissingDataAllowed({ resource, parameters: { pgdata, rejoin } }: AgentCall, user: User): boolean {
  if (hasRejoinJob(resource)) return true;
  // The files are read as the path's owner, because a data directory on a newly mounted volume may still belong to
  // root.
  return asPathOwner(`${pgdata}/PG_VERSION`, user, () => {
    return exists(buildDataPaths(pgdata).complete) || (rejoin.length > 0 && classifyMissingData(pgdata) !== undefined);
  });
}
