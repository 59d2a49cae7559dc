// cfha status: reads the CIB, and queries PostgreSQL if it runs on this node.
import { readParameters } from '../agent/invocation.ts';
import { OperationalError, type Exec } from '../lib/host/processes/exec.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { readFenceHistory } from './fencing/history.ts';
import { inspectDataDirectoryParent } from '../lib/postgres/data/data-directory.ts';
import { readLocalName } from '../lib/pacemaker/attributes.ts';
import { addPeerProblemWarnings } from './observation/node-reports.ts';
import { readOwnServer } from './observation/own-server.ts';
import { askForFenceTest, readFenceTestResult } from './fencing/test-files.ts';
import { formatStatus } from './status/status-text.ts';
import { judgeRegion, selectExitCode, type FactsOutsideCib, type RegionStatus } from './status/region-status.ts';
import { formatStatusJson } from './observation/status-json.ts';
import { findUnresponsiveNodes } from './observation/silent-nodes.ts';
import { measureStandbyLags } from './observation/standby-lags.ts';
import { findNode, type View } from '../lib/pacemaker/cib/region-view.ts';
import { createMonitorContext } from './local-query.ts';
import type { Terminal } from '../lib/host/terminal.ts';
import { readServerStates } from './server-states.ts';
import { readRegion } from './cib-query.ts';
import { exists } from '../lib/host/files/disk.ts';
import { deliveryFailureFile } from '../lib/pacemaker/status-record.ts';
import type { Warning } from '../meta/status-problems.ts';
import { commitOnPrimary } from './commit/facts.ts';
import { readAgentParameters } from './status/agent-parameters.ts';
import { lookAtStorage } from './storage/facts.ts';
import { readMeasurements } from './measurements/exchange.ts';
import { combineStepTimes } from './readiness/steps/steps.ts';
import { measureOwnBacklog } from './recovery/backlog-measurer.ts';

type StatusOptions = { readonly resource: string | undefined; readonly json: boolean };

/**
 * Returns the exit code. Code 0 means healthy, and 4 means not writable. Code 1 means that the cluster does not answer. Code 3 means
 * writable, but there is a warning, or a failover would fail or lose data.
 */
export async function statusCommand(
  { resource, json }: StatusOptions,
  { out, err }: Pick<Terminal, 'out' | 'err'>,
): Promise<number> {
  const exec = createSpawnExec();
  askForFenceTest();
  try {
    const view = await readRegion(exec, resource);
    const facts = await collectRegionFacts(view, exec);
    const status = judgeRegion(view, facts);
    out(json ? `${formatStatusJson(view, facts, status)}\n` : formatStatus(status));
    return selectExitCode(status);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    err(`cfha: ${error.message}\n`);
    return 1;
  }
}

/** Returns the result of `collectStatusFacts`, with warnings about the problems that other nodes have published. */
export async function collectRegionFacts(view: View, exec: Exec): Promise<FactsOutsideCib> {
  const own = await collectStatusFacts(view, exec);
  return addPeerProblemWarnings(view, own, own.node ?? '');
}

/** Returns the status of a region, from the CIB and from PostgreSQL on this node. */
export async function readRegionStatus(view: View, exec: Exec): Promise<RegionStatus> {
  return judgeRegion(view, await collectStatusFacts(view, exec));
}

type FactCollector = (view: View, exec: Exec) => Promise<Partial<FactsOutsideCib>>;

/** The collectors run at the same time, and each has its own time limit. */
const factCollectors: readonly FactCollector[] = [
  async (_, exec) => ({ node: await readLocalName(exec) }),
  readFenceHistory,
  () => Promise.resolve({ fenceProof: readFenceTestResult() }),
  async (view, exec) => ({ silent: await findUnresponsiveNodes(view, exec) }),
  collectMeasurements,
];

/** The collectors that touch the data disk, the agent's tmpdir or the local server. */
const diskCollectors: readonly FactCollector[] = [
  collectPostgresFacts,
  async (view, exec) => ({ servers: view.maintenance ? await readServerStates(view, exec) : undefined }),
  (view) => Promise.resolve({ copyObstacle: findCloneObstacle(view) }),
];

/** Makes the test commit and runs `diskCollectors`, unless they would hang with this node's disk. */
async function collectDiskFacts(view: View, exec: Exec): Promise<readonly Partial<FactsOutsideCib>[]> {
  const { reports: storage, ownHang } = await lookAtStorage(readAgentParameters(view), exec);
  if (ownHang !== undefined)
    return [{ storage, commit: { outcome: 'untested', because: 'the disk of this node does not answer' } }];
  return Promise.all([
    commitOnPrimary(view, exec, storage).then((commit) => ({ storage, commit })),
    ...diskCollectors.map((collect) => collect(view, exec)),
  ]);
}

/** Reads the facts of the status that are not in the CIB. Several collectors may add to `silent` and to `warnings`. */
export async function collectStatusFacts(view: View, exec: Exec): Promise<FactsOutsideCib> {
  const parts = (await Promise.all([collectDiskFacts, ...factCollectors].map((collect) => collect(view, exec)))).flat();
  return {
    ...parts.reduce<FactsOutsideCib>((all, part) => ({ ...all, ...part }), {
      local: undefined,
      fencing: undefined,
      now: new Date(),
    }),
    silent: Object.fromEntries(parts.flatMap(({ silent = {} }) => Object.entries(silent))),
    warnings: parts.flatMap(({ warnings = [] }) => warnings),
  };
}

async function collectMeasurements(view: View, exec: Exec): Promise<Partial<FactsOutsideCib>> {
  const measurements = await readMeasurements(exec);
  return { measurements, steps: combineStepTimes(view, measurements) };
}

async function collectPostgresFacts(view: View, exec: Exec): Promise<Omit<FactsOutsideCib, 'fencing' | 'now'>> {
  const context = await createMonitorContext(view, exec);
  if (context === undefined) return { local: undefined, lags: [] };
  const { isHung, ...own } = await readOwnServer(context);
  const node = findNode(view, context.call.node);
  const silent = isHung && node?.role !== undefined ? { [node.name]: 'a local query timed out' } : {};
  const warnings = [...own.warnings, ...findEventDeliveryWarning(context.call.node)];
  const [lags, backlogs] = await Promise.all([
    measureStandbyLags(view, own.local, context),
    measureOwnBacklog(context, own.state),
  ]);
  return { ...own, silent, warnings, lags, backlogs };
}

function findEventDeliveryWarning(node: string): readonly Warning[] {
  const says = `${node} cannot deliver its events to the receiver (monitoring.events)`;
  return exists(deliveryFailureFile)
    ? [{ code: 'EVENTS_WAIT', node, says, todo: `journalctl -t cfha-status, on ${node}` }]
    : [];
}

/**
 * Returns why a base backup cannot replace this node's data (a clone). Returns undefined if it can, if the agent's parameter `rejoin`
 * allows no clone, or if cfha cannot read the data directory.
 */
function findCloneObstacle({ parameters }: View): string | undefined {
  const { rejoin, pgdata } = readParameters(
    Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
  ).parameters;
  try {
    return rejoin.includes('clone') ? inspectDataDirectoryParent(pgdata).obstacle : undefined;
  } catch {
    return undefined;
  }
}
