// Starts a periodic job, such as a backup. Root takes the job's lock and reads the CIB; then the process changes permanently to the service
// user, `postgres`. So a job reads backups, pages and WAL with no more rights than PostgreSQL has (docs/decisions/0027).
import { buildJobAttributeName, formatJobResult, readJobResult, type JobName } from '../../meta/job-results.ts';
import { performUnattended, type UnattendedChange } from '../command/unattended.ts';
import { timeOfDayMs } from '../host/clock.ts';
import { takeFileLock } from '../host/files/file-lock.ts';
import { cleanLine } from '../host/foreign-text.ts';
import { becomeUser, findUser, getOwnIdentity } from '../host/identity.ts';
import { OperationalError } from '../host/processes/exec.ts';
import { startLineInputProgram } from '../host/processes/long-running.ts';
import { createStopSignal } from '../host/processes/signals.ts';
import { createSpawnExec } from '../host/processes/spawn.ts';
import type { Output } from '../host/terminal.ts';
import { readLocalName } from '../pacemaker/attributes.ts';
import { findNode, parseRegionView, type NodeView, type View } from '../pacemaker/cib/region-view.ts';
import { queryCibArgv } from '../pacemaker/cib/state.ts';
import { startConfinedLauncher, type ConfinedLauncher } from './confined-program.ts';
import { jobSettingsFile, readJobSettings, type JobSettings } from './settings.ts';
import { formatErrorMessage } from '../host/system-error.ts';
import { regionFileAdvice } from '../region-variable.ts';

/** The context that a running job receives: settings, cluster state, and functions for output. */
export type Job = {
  readonly settings: JobSettings;
  /** The home directory of the service user. */
  readonly home: string;
  /** The state of the region and of this node when the job started; undefined if no cluster answers. */
  readonly cluster: { readonly view: View; readonly node: NodeView } | undefined;
  /** Aborted by Ctrl-C and SIGTERM. */
  readonly signal: AbortSignal;
  /** Prints a progress message on standard error. */
  readonly progress: (line: string) => void;
  /** Prints a result: the text, or with --json the object in one line. */
  readonly print: (text: string, object: object) => void;
  /** Runs a change, or with --plan prints its plan. Returns the exit code. */
  readonly perform: (change: UnattendedChange) => Promise<number>;
  /** Stores the job's result in a node attribute, for `cfha status`. `problem`: why the job failed; undefined after a success. */
  readonly publish: (job: JobName, problem: string | undefined) => void;
  /** Starts a second server; undefined unless the command has asked for that with `JobInvocation.confines`. */
  readonly startConfined?: ConfinedLauncher['start'] | undefined;
};

/** `name`: the command, such as `backup take`. `lock`: commands with the same lock do not run together on a node. */
export type JobInvocation = {
  readonly settings: string | undefined;
  readonly json: boolean;
  /** With --plan, a job takes no lock, and can neither publish a result nor start a server. */
  readonly plan?: boolean;
  readonly name: string;
  readonly lock?: string | undefined;
  /** True if the command may start a second server. */
  readonly confines?: boolean;
  /** Returns the settings if the command has no --settings file. Without this function, the job reads /etc/cfha/jobs.json. */
  readonly readDefaultSettings?: () => JobSettings;
};

/**
 * A shell script that stores a job's results in node attributes. The script keeps running as root. Each
 * input line has an attribute name and a value. The script writes only node attributes whose names start with `cfha-`.
 */
export const publishScript = `while read -r name value; do
  case $name in cfha-*) timeout 20 crm_attribute --node="$1" --lifetime=forever --name="$name" --update="$value" || exit ;; esac
done`;

export const describeError = (error: unknown): string => cleanLine(formatErrorMessage(error), 1000);

/** Returns the exit code of `work`; 1 after an error, which is printed; 130 after an interruption. */
export async function runJob(
  call: JobInvocation,
  output: Output,
  work: (job: Job) => Promise<number>,
): Promise<number> {
  const signal = createStopSignal();
  try {
    const { job, end } = await prepareJob(call, output, signal);
    return await work(job).finally(end);
  } catch (error) {
    output.err(`cfha ${call.name}: ${signal.aborted ? 'interrupted' : describeError(error)}\n`);
    return signal.aborted ? 130 : 1;
  }
}

async function prepareJob(call: JobInvocation, { out, err }: Output, signal: AbortSignal) {
  if (getOwnIdentity().uid !== 0)
    throw new OperationalError(`only root may run this command. Run it with sudo. ${regionFileAdvice}`);
  const settings = readSettings(call);
  const user = await findUser('postgres', createSpawnExec());
  if (user === undefined) throw new OperationalError('this host has no user postgres. Run the command on a node');
  const { plan = false, json } = call;
  if (!plan) await takeJobLock(call);
  const cluster = await readCluster(settings);
  const { publisher, launcher } = startRootPrograms(call, cluster, user.name);
  becomeUser(user);
  const job: Job = {
    settings,
    cluster,
    signal,
    home: user.home,
    startConfined: launcher?.start,
    progress: (line) => err(`${line}\n`),
    print: (text, object) => out(`${json ? JSON.stringify(object) : text}\n`),
    perform: (change) => performUnattended(change, { plan, json }, { out, err }),
    publish: (name, problem) => publisher?.write(formatAttributeLine(name, problem, cluster?.node)),
  };
  const end = async (): Promise<void> => {
    await launcher?.end();
    const failure = await publisher?.end();
    if (failure !== undefined) err(`cfha ${call.name}: the result could not be stored for cfha status: ${failure}\n`);
  };
  return { job, end };
}

/** Starts the programs that keep root's rights for the job. */
function startRootPrograms({ plan, confines }: JobInvocation, cluster: Job['cluster'], user: string) {
  if (plan === true) return {};
  return {
    publisher: cluster && startLineInputProgram(['sh', '-c', publishScript, 'publish', cluster.node.name]),
    launcher: confines === true ? startConfinedLauncher(user) : undefined,
  };
}

function readSettings({ settings, readDefaultSettings }: JobInvocation): JobSettings {
  if (settings !== undefined) return readJobSettings(settings);
  return readDefaultSettings?.() ?? readJobSettings(jobSettingsFile);
}

/** Takes the job's lock, which is released when the process exits. Throws if another process holds the lock. */
async function takeJobLock({ name, lock }: JobInvocation): Promise<void> {
  if (lock === undefined) return;
  const taken = await takeFileLock(`/run/cfha-jobs/${lock}.lock`, `cfha ${name}`);
  if ('holder' in taken)
    throw new OperationalError(
      `${taken.holder} runs on this node. Wait for it or stop it; systemctl status PID shows its unit and its log`,
    );
}

async function readCluster({ resource }: JobSettings): Promise<Job['cluster']> {
  if (resource === undefined) return undefined;
  const exec = createSpawnExec();
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 10_000 });
  if (cib.code !== 0) return undefined;
  const view = parseRegionView(cib, resource, timeOfDayMs());
  const node = findNode(view, await readLocalName(exec));
  return node && { view, node };
}

/** Returns the input line for `publishScript` with a job's result. After a failure, the result still has the time of the last success. */
function formatAttributeLine(name: JobName, problem: string | undefined, node: NodeView | undefined): string {
  const endedAt = Math.floor(timeOfDayMs() / 1000);
  const succeededAt = problem === undefined ? endedAt : (readJobResult(node?.attributes ?? {}, name)?.succeededAt ?? 0);
  return `${buildJobAttributeName(name)} ${formatJobResult({ endedAt, succeededAt, problem: problem && cleanLine(problem, 300) })}`;
}
