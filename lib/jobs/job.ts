// Starts a periodic job, such as a backup. Root takes the job's lock and reads the CIB; then the process changes
// permanently to the service user, `postgres`. So a job reads backups, pages and WAL with no more rights than
// PostgreSQL has (docs/decisions/0027).
import type { JobName } from '../../meta/job-results.ts';
import { performUnattended, type UnattendedChange } from '../command/unattended.ts';
import { timeOfDayMs } from '../host/clock.ts';
import { takeFileLock } from '../host/files/file-lock.ts';
import { cleanLine } from '../host/foreign-text.ts';
import { becomeUser, findUser, getOwnIdentity } from '../host/identity.ts';
import { OperationalError } from '../host/processes/exec.ts';
import { createStopSignal } from '../host/processes/signals.ts';
import { createSpawnExec } from '../host/processes/spawn.ts';
import type { Output } from '../host/terminal.ts';
import { readLocalName } from '../pacemaker/attributes.ts';
import { findNode, findPrimaryNode, parseRegionView, type NodeView, type View } from '../pacemaker/cib/region-view.ts';
import { queryCibArgv } from '../pacemaker/cib/state.ts';
import { readVersionRefusal } from '../postgres/known-version.ts';
import { startConfinedLauncher, type ConfinedLauncher } from './confined-program.ts';
import { startNodePublisher } from './publisher.ts';
import { jobSettingsFile, readJobSettings, type JobSettings } from './settings.ts';
import { formatErrorMessage } from '../host/system-error.ts';
import { regionFileAdvice } from '../region-variable.ts';
import { createSitePublisher, type JobSite } from './site-results.ts';

/** The context that a running job receives: settings, cluster state, and functions for output. */
export type Job = {
  readonly settings: JobSettings;
  /** The home directory of the service user. */
  readonly home: string;
  /** The state of the region and of this node when the job started; undefined if no cluster answers. */
  readonly cluster: { readonly view: View; readonly node: NodeView } | undefined;
  /** Set on a site of a pair that is a single server. */
  readonly site?: JobSite | undefined;
  /** Aborted by Ctrl-C and SIGTERM. */
  readonly signal: AbortSignal;
  /** Prints a progress message on standard error. */
  readonly progress: (line: string) => void;
  /** Prints a result: the text, or with --json the object in one line. */
  readonly print: (text: string, object: object) => void;
  /** Runs a change, or with --plan prints its plan. Returns the exit code. */
  readonly perform: (change: UnattendedChange) => Promise<number>;
  /** Stores the job's result for `cfha status`. `problem`: why the job failed; undefined after a success. */
  readonly publish: (job: JobName, problem: string | undefined) => void;
  /** Starts a second server; undefined unless the command has asked for that with `JobInvocation.confines`. */
  readonly startConfined?: ConfinedLauncher['start'] | undefined;
};

export type JobHost = Pick<Job, 'settings' | 'site'>;

/** `name`: the command, such as `backup take`. `lock`: commands with the same lock do not run together on a node. */
export type JobInvocation = {
  readonly settings: string | undefined;
  readonly json: boolean;
  /** With --plan, a job takes no lock, and can neither publish a result nor start a server. */
  readonly plan?: boolean;
  readonly name: string;
  readonly lock?: string | undefined;
  /** True for a service, which continues with a version of PostgreSQL that cfha does not know. */
  readonly isService?: boolean;
  /** True if the command may start a second server. */
  readonly confines?: boolean;
  /**
   * Returns the settings if the command has no --settings file. Without this function, the job reads
   * /etc/cfha/jobs.json.
   */
  readonly readDefaults?: () => JobHost;
};

/**
 * Whether this host may run the primary: the cluster has promoted it, or its site accepts clients. True where neither
 * decides.
 */
export const mayBePrimary = ({ cluster, site }: Job): boolean =>
  cluster === undefined ? (site?.isServing() ?? true) : findPrimaryNode(cluster.view) === cluster.node;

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
  const { settings, site } = readHost(call);
  const user = await findUser('postgres', createSpawnExec());
  if (user === undefined) throw new OperationalError('this host has no user postgres. Run the command on a node');
  const { plan = false, json } = call;
  if (!plan) await takeJobLock(call);
  const cluster = await readCluster(settings);
  const { publisher, launcher } = startRootPrograms(call, { cluster, site, settings }, user.name);
  becomeUser(user);
  const job: Job = {
    settings,
    cluster,
    site,
    signal,
    home: user.home,
    startConfined: launcher?.start,
    progress: (line) => err(`${line}\n`),
    print: (text, object) => out(`${json ? JSON.stringify(object) : text}\n`),
    perform: async (change) => {
      const refusal = call.isService === true ? undefined : readVersionRefusal(settings.data);
      if (refusal !== undefined) throw new OperationalError(refusal);
      return performUnattended(change, { plan, json }, { out, err });
    },
    publish: (name, problem) => publisher?.publish(name, problem),
  };
  const end = async (): Promise<void> => {
    await launcher?.end();
    const failure = await publisher?.end();
    if (failure !== undefined) err(`cfha ${call.name}: the result could not be stored for cfha status: ${failure}\n`);
  };
  return { job, end };
}

/** Starts the programs that keep root's rights for the job. */
function startRootPrograms(
  { plan, confines }: JobInvocation,
  { cluster, site, settings }: Pick<Job, 'cluster' | 'site' | 'settings'>,
  user: string,
) {
  if (plan === true) return {};
  return {
    publisher: cluster ? startNodePublisher(cluster.node) : site && createSitePublisher(site, settings.data),
    launcher: confines === true ? startConfinedLauncher(user) : undefined,
  };
}

function readHost({ settings, readDefaults }: JobInvocation): JobHost {
  if (settings !== undefined) return { settings: readJobSettings(settings) };
  return readDefaults?.() ?? { settings: readJobSettings(jobSettingsFile) };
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
