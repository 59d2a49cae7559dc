// cfha explain: prints the state that the resource agent finds on this node, and whether the node can be promoted. The
// command also predicts the result of each of the agent's actions.
import { accessSync, constants } from 'node:fs';
import { isMissing } from '../../lib/host/files/disk.ts';
import { explainState, type Explanation } from '../../agent/explain.ts';
import type { Problem } from '../judge/finding.ts';
import type { Worded } from '../report/wording.ts';
import { formatDecisionFacts } from './decision-facts.ts';
import { takeSnapshot, type ActionCache } from '../../agent/look/look.ts';
import { addStartFacts, readRejoinFacts } from '../../agent/look/rejoin-facts.ts';
import type { Snapshot } from '../../agent/snapshot.ts';
import {
  readActionCall,
  calculateDeadline,
  buildPacemakerEnvironment,
  findValidationFailure,
  type ActionContext,
} from '../../agent/context.ts';
import { readParameters, type Environment } from '../../agent/invocation.ts';
import { lookAtStorage } from '../collect/storage.ts';
import { describeHang } from '../judge/cluster/storage.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { findUser, getOwnIdentity } from '../../lib/host/identity.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { describeCibQueryFailure } from '../collect/cib-query.ts';
import { defaultLogPath, readLastLoggedFailure } from '../../lib/pacemaker/failure-log.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { parseCibConfiguration, type Configuration } from '../../lib/pacemaker/cib/configuration.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { isPostgresAgent } from '../../meta/agent-names.ts';
import { formatReason } from '../../agent/reasons.ts';
import { readBlockingFencings } from '../collect/fencing/history.ts';
import { describeSystemError } from '../../lib/host/system-error.ts';

type ExplainOptions = {
  readonly resource: string | undefined;
  readonly json: boolean;
  readonly facts: boolean;
  readonly validate: boolean;
};

/**
 * Returns the exit code. 0: explained; 1: the cluster does not answer, the service user does not exist, or the
 * validation has failed; 2: unknown resource.
 */
export async function explainCommand(options: ExplainOptions, env: Environment, { out, err }: Output): Promise<number> {
  const exec = createSpawnExec(() => buildPacemakerEnvironment(env));
  const found = await readAgentEnvironment(options.resource, exec);
  if ('problem' in found) {
    err(`cfha: ${found.problem}\n`);
    return found.exitCode;
  }
  const { call, problems } = await readActionCall('monitor', found.environment, exec);
  const user = await findUser(call.parameters.pgdba, exec);
  if (user === undefined) {
    err(
      `cfha: the service user ${call.parameters.pgdba} (parameter pgdba) does not exist on this node. To change it: pcs resource update ${call.resource} pgdba=USER\n`,
    );
    return 1;
  }
  // The configuration is validated for the action `start`, although no start follows. The agent's validation for
  // `start` includes the checks of all other actions.
  const refusal = options.validate
    ? findValidationFailure('start', problems, { call, user, callerUid: getOwnIdentity().uid })
    : undefined;
  if (refusal !== undefined) {
    err(`cfha: the agent refuses ${call.resource}: ${formatReason(refusal.reason)}\n`);
    return 1;
  }
  const memory: ActionCache = {
    cluster: undefined,
    clusterFailure: undefined,
    isClusterRead: false,
    lastStepMs: monotonicMs(),
  };
  const context = {
    action: 'monitor',
    call,
    user,
    exec,
    deadline: calculateDeadline(call, monotonicMs()),
    readOnly: true,
  } as const;
  const { snapshot, faults } = await takeSnapshotWithStartChecks(context, memory);
  const explanation = explainState(snapshot, call);
  out(
    options.facts
      ? `${formatDecisionFacts(snapshot, call)}\n`
      : formatResult(
          {
            ...explanation,
            found: [...faults, ...explanation.found],
            failedFencings: await readBlockingFencings(call.resource, exec),
          },
          options,
          env,
        ),
  );
  return 0;
}

function formatResult(
  explanation: Explanation & { readonly failedFencings: readonly Worded<Problem>[] },
  { json }: ExplainOptions,
  env: Environment,
): string {
  const failure = readLastLoggedFailure(explanation.resource, env['PCMK_logfile'] ?? defaultLogPath);
  return json
    ? `${JSON.stringify({ ...explanation, lastFailure: failure })}\n`
    : formatExplanation(explanation, failure) + explanation.failedFencings.map(formatFailedFencing).join('');
}

const formatFailedFencing = ({ says, todo }: Worded<Problem>): string => `\nFencing works: ${says}\nTo do: ${todo}\n`;

type AgentEnvironmentResult =
  { readonly environment: Environment } | { readonly problem: string; readonly exitCode: number };

async function readAgentEnvironment(wanted: string | undefined, exec: Exec): Promise<AgentEnvironmentResult> {
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 10_000 });
  if (cib.code !== 0)
    return {
      problem: describeCibQueryFailure(cib, getOwnIdentity().uid),
      exitCode: 1,
    };
  try {
    const found = buildAgentEnvironment(parseCibConfiguration(cib.stdout), wanted);
    return 'problem' in found ? found : ((await findHangingDisk(found.environment, exec)) ?? found);
  } catch (error) {
    if (error instanceof OperationalError) return { problem: error.message, exitCode: 1 };
    throw error;
  }
}

/** The agent's look at the data directory would hang with the disk. */
async function findHangingDisk(environment: Environment, exec: Exec): Promise<AgentEnvironmentResult | undefined> {
  const { ownHang } = await lookAtStorage(readParameters(environment).parameters, exec, { access: 'read' });
  return ownHang && { problem: `${describeHang('this node', ownHang)}. See cfha explain STORAGE_STALLED`, exitCode: 1 };
}

/** Returns the environment variables that Pacemaker would pass to the agent of this resource. */
function buildAgentEnvironment(
  { resources, clones }: Configuration,
  wanted: string | undefined,
): AgentEnvironmentResult {
  const postgresResources = Object.entries(resources).filter(([, resource]) => isPostgresAgent(resource?.agent));
  const [name, resource] = postgresResources.find(([id]) => id === (wanted ?? postgresResources[0]?.[0])) ?? [];
  if (name === undefined || resource === undefined) {
    const names = postgresResources.map(([id]) => id).join(', ');
    const problem =
      wanted === undefined
        ? 'the cluster has no PostgreSQL resource'
        : `the cluster has no PostgreSQL resource "${wanted}"`;
    return { problem: `${problem} (existing: ${names === '' ? 'none' : names})`, exitCode: 2 };
  }
  const clone = Object.values(clones).find((entry) => entry?.of === name);
  const parameters: Record<string, string> = Object.fromEntries(
    Object.entries(resource.attributes).map(([key, value]) => [`OCF_RESKEY_${key}`, value]),
  );
  const meta = {
    OCF_RESKEY_CRM_meta_interval: '1000',
    OCF_RESKEY_CRM_meta_promotable: clone?.meta['promotable'] ?? 'false',
  };
  return { environment: { ...parameters, ...meta, OCF_RESOURCE_INSTANCE: name } };
}

const primaryNote =
  '\nNo action was executed. A healthy primary has PGSQL.lock and refuses start. For its health, run cfha status.\n';

function formatExplanation(
  { resource, node, state, found, cells, promotable }: Explanation,
  failure: string | undefined,
): string {
  const because = promotable.because.map((line) => `  - ${line}\n`).join('');
  const next = Object.entries(cells).map(([action, cell]) => `  ${action.padEnd(8)} ${cell}\n`);
  return `${resource} on ${node === '' ? 'this node' : node}: ${state}
${found.map((line) => `  - ${line}\n`).join('')}
Promotable: ${promotable.yes ? 'yes' : 'no'}
${because}
Result of each action now:
${next.join('')}${state === 'primary' ? primaryNote : ''}${failure === undefined ? '' : `\nLast failure in Pacemaker's log on this node:\n  ${failure}\n`}`;
}

/** `faults`: the errors of the operating system that an action would meet. */
type NodeInspection = { readonly snapshot: Snapshot; readonly faults: readonly string[] };

/** Returns the state of this node, including the checks of the data directory that the action `start` performs. */
async function takeSnapshotWithStartChecks(context: ActionContext, memory: ActionCache): Promise<NodeInspection> {
  const starting: ActionContext = { ...context, action: 'start' };
  let snapshot = await takeSnapshot(context, memory);
  try {
    const rejoin = await readRejoinFacts(starting, snapshot.postmaster !== undefined);
    snapshot = await addStartFacts(starting, { ...snapshot, ...rejoin });
    expectWritableDirectories(context);
    return { snapshot, faults: [] };
  } catch (error) {
    const fault = describeSystemError(error);
    if (fault === undefined) throw error;
    return { snapshot, faults: [fault] };
  }
}

/** Throws if the kernel would refuse a write to one of the server's directories. Writes nothing. */
function expectWritableDirectories({ call: { parameters: p } }: ActionContext): void {
  for (const directory of [p.pgdata, `${p.pgdata}/pg_wal`, p.tmpdir])
    if (!isMissing(directory)) accessSync(directory, constants.W_OK);
}
