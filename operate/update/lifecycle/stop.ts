// cfha stop: Pacemaker stops PostgreSQL while all nodes are members, so it promotes and fences none. Only then the
// cluster stops.
import { findUnfinishedProcedure } from '../../../bootstrap/engine/procedure-guard.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findNode, getAttribute, isPrimary, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { disableCloneArgv } from '../../../lib/pacemaker/clone-resource.ts';
import { isReader } from '../../../lib/pacemaker/node-roles.ts';
import { readNodeRole } from '../../../lib/pacemaker/standbys.ts';
import {
  isSavedAsStopped,
  isStoppedByCommand,
  readSavedCibArgv,
  readStopRecord,
  stoppedRegion,
  writeStopRecordArgv,
} from '../../../lib/pacemaker/stop-record.ts';
import { findUnloggedLossOnHost } from '../../../lib/postgres/server/unlogged.ts';
import { awaitsFencing } from '../../../status/judge/fencing/failed-fencing.ts';
import { isUnmanaged } from '../cluster-steps.ts';
import { expectNoNodeChange } from '../membership.ts';
import { listNodes, runOn, waitForState } from '../region.ts';
import { failIf, type AddResult, type Planner, type ReachedRegion, type Step } from './plan.ts';
import { listCompleteNodes, locateServer, type Server } from './server.ts';
import {
  describeSilence,
  findLastPrimary,
  deviceUnit,
  readDeviceUnit,
  runOnAll,
  surveyRegion,
  surveySupportedRegion,
  type Survey,
} from './survey.ts';

const afterStop = `After a reboot the cluster runs, but PostgreSQL stays stopped until ${stoppedRegion.todo}.`;

export const planStop: Planner = async (region) => {
  const survey = await surveySupportedRegion(region);
  if (isStoppedByCommand(survey.view) && (await listNodesWith(region, 'corosync.service')).length === 0)
    return { nothing: `the region is stopped already on ${region.present.join(', ')}` };
  const { steps, warnings } = await planShutdown(region, survey);
  const check: Step = {
    says: 'check that the record of the stop is on disk',
    run: async (addResult) => {
      failIf(!(await hasSavedStop(region)), 'a node has not saved the stop in /var/lib/pacemaker/cib');
      addResult(`The region is stopped, and you may power its nodes off. ${afterStop}`);
    },
  };
  return {
    loses: warnings.length > 0,
    summary: `stop the region ${region.spec.region}`,
    steps: [...steps, check],
    wait: 'until cfha start',
    warnings: [...warnings, ...describeQuorumHost(region), afterStop],
  };
};

const describeQuorumHost = ({ spec: { quorum } }: ReachedRegion): readonly string[] =>
  quorum === undefined ? [] : [`The quorum host ${quorum.host} keeps running.`];

type Shutdown = { readonly server: Server; readonly steps: readonly Step[]; readonly warnings: readonly string[] };

/** Plans what remains of the stop of PostgreSQL and of the cluster. */
export async function planShutdown(region: ReachedRegion, survey: Survey): Promise<Shutdown> {
  const { view } = survey;
  failIf(
    [...region.silent.keys()].some((node) => findNode(view, node)?.online === true),
    describeSilence(region),
  );
  const isRecorded = isStoppedByCommand(view);
  if (!isRecorded) await expectStoppable(region, survey);
  const primary = findLastPrimary(view, listNodes(region));
  if (primary === undefined)
    throw new OperationalError('the cluster does not record exactly one node as the last primary. See cfha status');
  const server = locateServer(view, primary);
  const last: Step = { says: `stop the cluster on ${region.present.join(', ')}`, run: () => stopCluster(region) };
  if (isRecorded && (!view.quorate || readStopRecord(view)?.length !== 0))
    return { server, steps: [last], warnings: [] };
  const losses = isRecorded
    ? []
    : await findUnloggedLossOnHost((command) => region.hosts.run(primary, command), { ...server, user: 'postgres' });
  const steps: readonly Step[] = [
    {
      says: `stop PostgreSQL, first on the primary ${primary}: clients are disconnected`,
      run: () => stopServers(region),
    },
    {
      says: 'check that the shutdown was clean, and that the standbys have all WAL',
      run: (addResult) => recordShutdown(region, server, addResult),
    },
    last,
  ];
  return { server, steps, warnings: losses.map((line) => `Warning: ${line}.`) };
}

async function listNodesWith(region: ReachedRegion, runningUnit: string): Promise<readonly string[]> {
  const states = await runOnAll(region, ['systemctl', 'show', '--value', '--property=ActiveState', runningUnit]);
  return region.present.filter((_, n) => states[n] !== 'inactive' && states[n] !== 'failed');
}

async function expectStoppable(region: ReachedRegion, { view, isLive }: Survey): Promise<void> {
  failIf(!isLive, 'the cluster does not run, so cfha cannot tell how PostgreSQL has ended. First run cfha start');
  expectNoNodeChange(view);
  const unfinished = await findUnfinishedProcedure(region.hosts, { replaced: undefined }, region.present);
  failIf(
    unfinished !== undefined && unfinished.code !== 'REGION_STOPPED',
    'an update or a restore is unfinished. Continue it, or end it with --back',
  );
  failIf(
    view.maintenance || isUnmanaged(view),
    'the region is paused or unmanaged, so Pacemaker would stop nothing. See cfha status',
  );
  failIf(!view.quorate || view.nodes.some(awaitsFencing), 'a node is missing and may still run. See cfha status');
  failIf(!view.nodes.some((node) => isPrimary(view, node)), 'the region has no working primary. See cfha status');
  for (const node of view.nodes)
    failIf(
      node.online && getAttribute(view, node, 'rejoin') !== undefined,
      `${node.name} is rejoining, which the stop would abort. Wait for its end: cfha status --watch`,
    );
  const busy = await listNodesWith(region, 'cfha-backup.service');
  failIf(
    busy.length > 0,
    `a backup is running on ${busy.join(', ')}. Wait for its end, or run there: systemctl stop cfha-backup`,
  );
}

const isIdle = ({ online, role, pendingOperation }: NodeView): boolean =>
  !online || (role === undefined && pendingOperation === undefined);

/**
 * Pacemaker demotes the primary before it stops the virtual IP and the standbys, so the last WAL still reaches them.
 */
async function stopServers(region: ReachedRegion): Promise<void> {
  const { view, on } = await surveyRegion(region);
  await runOn(region, on, writeStopRecordArgv(view, []));
  await runOn(region, on, disableCloneArgv(view));
  await waitForState(region, 'PostgreSQL is stopped on all nodes', async () => {
    const { quorate, nodes } = (await surveyRegion(region)).view;
    return quorate && nodes.every(isIdle) && !nodes.some(awaitsFencing);
  });
}

async function recordShutdown(region: ReachedRegion, server: Server, addResult: AddResult): Promise<void> {
  const { view, on } = await surveyRegion(region);
  const { primary } = server;
  const isSamePrimary = findLastPrimary(view, listNodes(region)) === primary;
  const complete = isSamePrimary ? await listCompleteNodes(region, server) : [];
  // Even after a crash the primary has all commits. With it in the record, the next run stops the cluster.
  await runOn(region, on, writeStopRecordArgv(view, isSamePrimary ? [...new Set([primary, ...complete])] : []));
  failIf(!isSamePrimary, `another node has replaced ${primary} as the primary meanwhile`);
  failIf(
    complete.length === 0,
    `PostgreSQL on ${primary} has not shut down cleanly, so only that node certainly has all commits. The server recovers at its next start; its log has the cause`,
  );
  addResult(`The primary ${primary} has shut down cleanly.`);
  for (const node of listNodes(region).filter((one) => one !== primary))
    addResult(complete.includes(node) ? `${node} has all WAL.` : describeMissingWal(view, node, primary));
}

/** No start needs the WAL of a reader, and a delayed one often does not stream. */
export function describeMissingWal(view: View, node: string, primary: string): string {
  const found = findNode(view, node);
  return isReader(found)
    ? `The ${readNodeRole(view, found)} ${node} gets the last WAL after the start.`
    : `Warning: ${node} lacks the last WAL of ${primary}.`;
}

/** A node that was out of the cluster has no record, and gets it when it joins. */
async function hasSavedStop(region: ReachedRegion): Promise<boolean> {
  const { view } = await surveyRegion(region);
  const nodes = region.present.filter((node) => readStopRecord(view)?.includes(node) === true);
  const saved = await Promise.all(nodes.map((node) => runOn(region, node, readSavedCibArgv)));
  return isStoppedByCommand(view) && saved.every(isSavedAsStopped);
}

async function stopCorosync(region: ReachedRegion, node: string): Promise<void> {
  if ((await readDeviceUnit(region, node, 'ActiveState')) === 'active')
    await runOn(region, node, ['systemctl', 'stop', deviceUnit]);
  await runOn(region, node, ['systemctl', 'stop', 'corosync']);
}

/**
 * As in pcs, Corosync keeps the quorum until Pacemaker has ended on all nodes. Otherwise a watchdog would reset the
 * last node.
 */
async function stopCluster(region: ReachedRegion): Promise<void> {
  await runOnAll(region, ['systemctl', 'stop', 'pacemaker']);
  await Promise.all(region.present.map((node) => stopCorosync(region, node)));
}
