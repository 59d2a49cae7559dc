// Runs the commands of an update or a restore on the nodes of a region, from an administrator's host.
import { setTimeout as sleep } from 'node:timers/promises';
import type { RegionSpec } from '../../region/file/schema.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { buildCallCommand, parseCallAnswer, type NodeCall } from '../../lib/host/node-calls/call.ts';
import { OperationalError, type Argv, type Command, type Result } from '../../lib/host/processes/exec.ts';
import { formatLastOutputLines } from '../../lib/jobs/programs.ts';
import { maxProgramHours } from '../../lib/jobs/server.ts';
import { parseRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { formatPgOptionsAssignment } from '../../lib/postgres/client/session-settings.ts';
import { controlDataArgv, parseControlData, type ControlData } from '../../lib/postgres/data/controldata.ts';
import type { Layout } from '../../lib/postgres/data/layout.ts';
import { askVersionRefusal } from '../../lib/postgres/known-version.ts';
import { layoutCall } from '../../lib/node/data/layout.ts';
import { locateData } from '../../status/facts/agent-parameters.ts';

/** The database servers of a region or a pair, the connections to them, and the function that prints progress. */
export type ProcedureHosts = {
  readonly spec: Readonly<{ region: string; nodes: readonly Readonly<{ name: string }>[] }>;
  readonly hosts: Hosts;
  readonly report: (line: string) => void;
  /** Set for a command that must clean up after Ctrl-C. `waitForState` then throws. */
  readonly stopping?: () => boolean;
};

export type ConnectedRegion = Omit<ProcedureHosts, 'spec'> & { readonly spec: RegionSpec };

export const listNodes = ({ spec }: ProcedureHosts): readonly string[] => spec.nodes.map(({ name }) => name);

/**
 * Runs a command as root, and returns its output. Throws `OperationalError` with the last lines of the output if the
 * command fails.
 */
export async function runOn(region: ProcedureHosts, node: string, argv: Argv): Promise<string> {
  return (await runToSuccess(region, node, { argv })).stdout.trim();
}

async function runToSuccess({ hosts }: ProcedureHosts, node: string, command: Command): Promise<Result> {
  const result = await hosts.run(node, { ...command, timeoutMs: maxProgramHours * 3_600_000 });
  if (result.code !== 0)
    throw new OperationalError(
      `${node}: ${result.failure ?? (formatLastOutputLines(result) || `exit code ${String(result.code)}`)}`,
    );
  return result;
}

const callAs =
  (user?: string) =>
  async <Request, Answer>(
    region: ProcedureHosts,
    node: string,
    call: NodeCall<Request, Answer>,
    request: NoInfer<Request>,
  ): Promise<Answer> =>
    parseCallAnswer(call, await runToSuccess(region, node, buildCallCommand(call, request, user)));

/** Like `runOn`, for a node call. */
export const callOn = callAs();

/** Like `runAsPostgres`, for a node call. */
export const callAsPostgres = callAs('postgres');

/**
 * Like `runOn`, but runs the command as the service user. Only that user accesses the data directories and the WAL
 * archive.
 */
export function runAsPostgres(region: ConnectedRegion, node: string, argv: Argv): Promise<string> {
  return runOn(region, node, asPostgresArgv(argv));
}

export const asPostgresArgv = (argv: Argv, user = 'postgres'): Argv =>
  rootScriptArgv('cd /; as_user "$@"', ['update', user, 'env', 'LC_ALL=C', ...argv]);

/** Returns the command that runs a shell script with `words` as $1, $2, … The script stops at its first error. */
export const scriptArgv = (script: string, ...words: readonly string[]): Argv => [
  'sh',
  '-euc',
  script,
  'update',
  ...words,
];

/** A data directory, and the bindir of its PostgreSQL version. */
export type Installation = { readonly data: string; readonly bindir: string };

/**
 * Runs a command with PGPORT and PGHOST of the server in the data directory $1. The values are lines 4 and 5 of
 * postmaster.pid.
 */
export const clientScript =
  'PGPORT=$(sed -n 4p "$1/postmaster.pid") PGHOST=$(sed -n 5p "$1/postmaster.pid"); export PGPORT PGHOST; shift; exec "$@"';

/** Returns the command that runs a PostgreSQL client, such as psql, against the node's running server. */
export function clientArgv({ data, bindir }: Installation, program: string, ...options: readonly string[]): Argv {
  return scriptArgv(
    clientScript,
    data,
    'env',
    formatPgOptionsAssignment(),
    `${bindir}/${program}`,
    '--no-password',
    ...options,
  );
}

/** Returns the state of the cluster from the first node that answers. */
export async function readView(region: ConnectedRegion): Promise<View> {
  for (const node of listNodes(region)) {
    const cib = await region.hosts.run(node, { argv: queryCibArgv, timeoutMs: 30_000 });
    if (cib.code === 0) return parseRegionView(cib, region.spec.cluster.resources.postgresql, timeOfDayMs());
  }
  throw new OperationalError('Pacemaker does not answer on any node. See cfha status');
}

const pollMs = 500;
/** How often `waitForState` prints the progress at most. */
const reportMs = 5000;

/** `limitSeconds`: how long `waitForState` waits without progress. */
type Waiting = Pick<ConnectedRegion, 'report' | 'stopping'> & { readonly limitSeconds?: number };

/**
 * Waits until `probe` returns true. `probe` can also return a text that describes the progress. Each text that has not
 * occurred before restarts the time limit. So a server that fails and replays the same WAL again makes no progress.
 */
export async function waitForState(
  waiting: Waiting,
  state: string,
  probe: () => Promise<boolean | string>,
): Promise<void> {
  const seen = new Set<string>();
  let advancedMs = monotonicMs();
  let reportedMs = -Infinity;
  for (let progress = await probe(); progress !== true; progress = await probe()) {
    if (progress !== false && !seen.has(progress)) {
      seen.add(progress);
      advancedMs = monotonicMs();
      if (advancedMs - reportedMs >= reportMs) {
        waiting.report(`  ${progress}`);
        reportedMs = advancedMs;
      }
    }
    expectTimeLeft(waiting, state, monotonicMs() - advancedMs);
    await sleep(pollMs);
  }
}

function expectTimeLeft({ stopping, limitSeconds = 600 }: Waiting, state: string, idleMs: number): void {
  if (idleMs > limitSeconds * 1000)
    throw new OperationalError(`not reached within ${limitSeconds} s: ${state}. See cfha status`);
  if (stopping?.() === true) throw new OperationalError(`interrupted while waiting until ${state}`);
}

/** Ends a wait after a failure from operate/roles/failed-step.ts. */
export function throwIfFailed(failure: string | undefined): void {
  if (failure !== undefined) throw new OperationalError(`${failure}. See cfha status`);
}

// Prints the WAL segment that the startup process of the server in $1 has open. That works before the server accepts
// connections.
export const replayScript = `[ -f "$1/postmaster.pid" ] || exit 0
pgrep -P "$(head -n 1 "$1/postmaster.pid")" -f '^postgres: (.*: )?startup' | while read -r pid; do
  find "/proc/$pid/fd" -lname '*/????????????????????????' -printf '%l\\n'
done | sed -nE 's,.*/([0-9A-F]{24})$,\\1,p' | sort | tail -n 1`;

/**
 * Returns a text for `waitForState` that changes while the server on a node replays WAL. Returns false otherwise, also
 * without an answer.
 */
export async function describeReplay({ hosts }: ConnectedRegion, node: string, data: string): Promise<string | false> {
  const { stdout } = await hosts.run(node, {
    argv: asPostgresArgv(scriptArgv(replayScript, data)),
    timeoutMs: 30_000,
  });
  return stdout.trim() !== '' && `${node} replays the WAL segment ${stdout.trim()}`;
}

/** Returns where the data from before the procedure are on a node. */
export function readNodeLayout(
  region: ConnectedRegion,
  node: string,
  { from, config }: { readonly from: Installation; readonly config?: string | undefined },
): Promise<Layout> {
  return callAsPostgres(region, node, layoutCall, { data: from.data, config });
}

export async function readNodeControlData(
  region: ConnectedRegion,
  node: string,
  { data, bindir }: Installation,
): Promise<ControlData> {
  return parseControlData({
    code: 0,
    stderr: '',
    stdout: await runAsPostgres(region, node, controlDataArgv(`${bindir}/pg_ctl`, data)),
  });
}

/** Throws `OperationalError` if a node has data of a version that cfha does not know. */
export async function expectKnownVersion(
  { hosts }: ProcedureHosts,
  view: View,
  nodes: readonly string[],
): Promise<void> {
  const ask = (node: string) => askVersionRefusal((command) => hosts.run(node, command), locateData(view));
  const refusal = (await Promise.all(nodes.map(ask))).find(Boolean);
  if (refusal !== undefined) throw new OperationalError(refusal);
}
