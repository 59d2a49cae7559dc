// The main program of cfpgsql, the resource agent. No other file of the agent uses the global `process` of Node.js.
import { monotonicMs } from '../lib/host/clock.ts';
import { readFileOwner } from '../lib/host/files/disk.ts';
import { findUser, type User } from '../lib/host/identity.ts';
import { cleanLines } from '../lib/host/foreign-text.ts';
import { calculateOwnAgeMs } from '../lib/host/processes/processes.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { isUnknownVersion } from '../lib/postgres/versions.ts';
import { actionNames, isActionName } from '../meta/actions.ts';
import { exitCodes } from '../meta/exit-codes.ts';
import { formatMetadata } from '../meta/metadata-xml.ts';
import { findPrefetchedCib } from './look/prefetch.ts';
import { deductStartup, type AgentCall, type Environment } from './invocation.ts';
import type { Action } from './decide.ts';
import { formatReason } from './reasons.ts';
import { migrateLegacyRewindRecord } from './records/earlier-rewind.ts';
import { readRejoinJobRecord, removeRejoinJobRecord, writeRejoinJobRecord } from './records/rejoin-job.ts';
import { convertErrorToResult, formatActionResult, formatStderrLine } from './stderr-summary.ts';
import { isServerAlive } from './look/files.ts';
import { selectQueries } from './look/required-queries.ts';
import { writeRejoinProgress } from './act/rejoin-progress.ts';
import { runAction, type ActionResult, type NodeInterface } from './loop.ts';
import { withoutAgentOnlyVariables } from './act/server-environment.ts';
import {
  readActionCall,
  calculateDeadline,
  completeServerMajor,
  findValidationFailure,
  buildPacemakerEnvironment,
  type ActionContext,
} from './context.ts';
import { startFirstSnapshot, createNodeInterface, type WriteLogLine } from './node-interface.ts';
import { withdrawStaleMeasurements } from '../lib/pacemaker/measurement-attribute.ts';

/** Runs one action for Pacemaker and returns its exit code. The only argument is the name of the action. */
export async function main(args: readonly string[]): Promise<number> {
  const { exit, because } = await handleCall(args, monotonicMs()).catch(convertErrorToResult);
  if (because !== undefined) process.stderr.write(cleanLines(formatActionResult({ exit, because })));
  return exitCodes[exit].code;
}

const writeLogLine: WriteLogLine = (severity, text) =>
  process.stderr.write(cleanLines(formatStderrLine(`${severity.toUpperCase()}: `, text)));

/**
 * Runs an OCF action or, for the arguments `rejoin RESOURCE`, the background job that rewinds or clones this node.
 * Fails with the usage message for other arguments.
 */
async function handleCall([argument, ...more]: readonly string[], started: number): Promise<ActionResult> {
  if (argument === 'rejoin' && more.length === 1) return runBackgroundRejoin(more.join(), started);
  return argument === undefined || more.length > 0
    ? { exit: 'generic', because: { code: 'USAGE', problem: 'one action is required' } }
    : handleAction(argument, started);
}

/** Answers `meta-data` and `methods` directly, and passes every other action to `performAction`. */
async function handleAction(argument: string, started: number): Promise<ActionResult> {
  const environment = process.env;
  if (argument === 'meta-data')
    return printOutput(formatMetadata(environment['OCF_RESKEY_pgdata'], environment['OCF_RESOURCE_PROVIDER']));
  if (argument === 'methods') return printOutput(actionNames.map((name) => `${name}\n`).join(''));
  return argument === 'status'
    ? performAction('monitor', { environment, started, isStatusAction: true })
    : performAction(argument, { environment, started });
}

function printOutput(text: string): ActionResult {
  process.stdout.write(cleanLines(text));
  return { exit: 'success' };
}

const getCallerUid = (): number => process.getuid?.() ?? -1;
const rootUser: User = { name: 'root', uid: 0, gid: 0, home: '/root' };

/**
 * Returns the owner of the data directory. The agent acts as this owner if the user in pgdba does not exist, because a
 * stop must still end the server.
 */
function findDataOwner({ pgdata, pgdba: name }: AgentCall['parameters']): User {
  const owner = readFileOwner(pgdata);
  return owner === undefined || owner.uid === 0 ? rootUser : { name, home: '/', ...owner };
}

/**
 * The time limit of the background job that rewinds or clones this node. 14 days is longer than any base backup, and
 * below the limit of setTimeout (24.8 days).
 */
const maxRejoinMs = 14 * 86_400_000;

/**
 * The main function of the background job's systemd unit. Runs the action `start` without Pacemaker's time-out, so that
 * a rewind or base backup can take hours. docs/decisions/0010.
 */
async function runBackgroundRejoin(resource: string, started: number): Promise<ActionResult> {
  const record = readRejoinJobRecord(resource);
  if (record === undefined) return { exit: 'generic', because: { code: 'USAGE', problem: 'no rejoin is recorded' } };
  const environment = { ...process.env, ...record.environment };
  const end = await performAction('start', { environment, started, job: true }).catch(convertErrorToResult);
  if (end.exit === 'success') removeRejoinJobRecord(resource);
  else writeRejoinJobRecord(resource, { ...record, failed: end.because ?? { code: 'NOT_RUNNING', action: 'start' } });
  return end;
}

type ActionOptions = {
  readonly environment: Environment;
  /** The time when the agent started, in ms of the monotonic clock. */
  readonly started: number;
  /** True for the action `status`, which only checks whether the server runs. */
  readonly isStatusAction?: boolean;
  readonly job?: true;
};

/** Reads Pacemaker's call, validates the parameters and this node, and then runs the action. */
async function performAction(
  action: string,
  { environment, started, isStatusAction, job }: ActionOptions,
): Promise<ActionResult> {
  const exec = createSpawnExec(() => buildPacemakerEnvironment(environment));
  const startupMs = calculateOwnAgeMs();
  const { call: received, problems } = await readActionCall(action, environment, exec);
  const user = await findUser(received.parameters.pgdba, exec);
  const call = deductStartup(await completeServerMajor(received, { action, user, exec }), startupMs);
  const prefetched = findPrefetchedCib(environment);
  const baseContext = {
    call,
    user: user ?? findDataOwner(call.parameters),
    exec,
    environment: () => withoutAgentOnlyVariables(environment),
    prefetched,
    ...calculateDeadlines(call, started, job),
  };
  const nodeInterface =
    canTakeSnapshotEarly(action, baseContext, isStatusAction) && problems.length === 0
      ? startFirstSnapshot(createNodeInterface({ ...baseContext, action: 'monitor' }, writeLogLine))
      : undefined;
  if (nodeInterface !== undefined) await yieldToEventLoop();
  const problem = findValidationFailure(action, problems, { call, user, callerUid: getCallerUid() });
  try {
    if (problem === undefined)
      return await performValidatedAction(action, baseContext, { isStatusAction, nodeInterface });
    await nodeInterface?.look().catch(() => undefined);
    return { exit: problem.exit, because: problem.reason };
  } finally {
    prefetched?.discard(); // so that no child process outlives the agent
  }
}

type ValidatedActionOptions = {
  readonly isStatusAction: boolean | undefined;
  readonly nodeInterface: NodeInterface | undefined;
};

async function performValidatedAction(
  action: string,
  baseContext: Omit<ActionContext, 'action'>,
  { isStatusAction, nodeInterface }: ValidatedActionOptions,
): Promise<ActionResult> {
  if (action === 'validate-all') return { exit: 'success' };
  if (!isRuleAction(action))
    return { exit: 'unimplemented', because: { code: 'USAGE', problem: `unknown action "${action}"` } };
  const context = { ...baseContext, action };
  if (isStatusAction === true) return { exit: isServerAlive(context) ? 'success' : 'notRunning' };
  if (action === 'start') await migrateLegacyRewindRecord(context);
  return runRules(context, nodeInterface);
}

/** A recurring monitor stays silent, so that the log does not fill. */
function warnOfUnknownVersion({ action, call: { serverMajor: major, probe } }: ActionContext): void {
  if (isUnknownVersion(major) && (probe || action === 'start' || action === 'promote'))
    writeLogLine('warning', formatReason({ code: 'VERSION_UNKNOWN', major }));
}

async function runRules(context: ActionContext, nodeInterface: NodeInterface | undefined): Promise<ActionResult> {
  const { action } = context;
  warnOfUnknownVersion(context);
  const end = await runAction(action, context.call, nodeInterface ?? createNodeInterface(context, writeLogLine));
  if (action === 'monitor') await withdrawStaleMeasurements(context.exec);
  if (context.job === true) await writeRejoinProgress(context, undefined);
  return end;
}

/**
 * Returns true for a recurring monitor that queries the CIB. Such a monitor starts to take its first snapshot while the
 * parameters are still being validated. That is safe, because taking a snapshot changes nothing. docs/decisions/0011.
 */
function canTakeSnapshotEarly(action: string, { call }: Pick<ActionContext, 'call'>, isStatusAction = false): boolean {
  return action === 'monitor' && !isStatusAction && !call.probe && selectQueries(action, call).cluster;
}

/**
 * Returns after one turn of the event loop. By then Node.js has sent the first packet to PostgreSQL, so PostgreSQL
 * works while the agent validates the parameters.
 */
function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function calculateDeadlines(
  call: AgentCall,
  started: number,
  job: true | undefined,
): Pick<ActionContext, 'deadline' | 'job' | 'maxWaitMs'> {
  const deadline = calculateDeadline(call, started);
  return job === true ? { job, maxWaitMs: deadline - started, deadline: started + maxRejoinMs } : { deadline };
}

function isRuleAction(action: string): action is Action {
  return isActionName(action) && !['meta-data', 'methods', 'validate-all', 'status'].includes(action);
}
