// cfha start: starts a region after `cfha stop` or a loss of power.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { findNode, getAttribute, isPrimary, isStreaming, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { createBanArgv, deleteConstraintArgv } from '../../lib/pacemaker/cib/temporary-ban.ts';
import { enableCloneArgv } from '../../lib/pacemaker/clone-resource.ts';
import { getReplayDelaySeconds, isReader } from '../../lib/pacemaker/node-roles.ts';
import { deleteStopRecordArgv, isDisabled, isStoppedByCommand } from '../../lib/pacemaker/stop-record.ts';
import { acceptedLossArgv } from '../../operate/failover.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { expectNoNodeChange } from '../membership.ts';
import { describeReplay, runOn, scriptArgv, waitUntil } from '../region.ts';
import { planWithoutAbsentNodes, type Confirmation } from './absent-nodes.ts';
import { choosePrimary, type Choice } from './choice.ts';
import { failIf, type AddResult, type ReachedRegion, type Step, type StepPlan } from './plan.ts';
import { expectCommit, locateServer } from './server.ts';
import { runOnAll, surveyRegion, surveySupportedRegion } from './survey.ts';

type StartOptions = Confirmation & { readonly acceptLoss: string | undefined };

export async function planStart(region: ReachedRegion, options: StartOptions): Promise<StepPlan> {
  const { view } = await surveySupportedRegion(region);
  failIf(
    isDisabled(view) && !isStoppedByCommand(view),
    `PostgreSQL was not disabled by cfha stop. Finish the update or restore that has disabled it, or else run pcs resource enable ${view.clone}`,
  );
  failIf(
    view.maintenance && view.quorate,
    'the region is paused, so Pacemaker would start nothing. First run cfha resume',
  );
  const withoutAbsent = await planWithoutAbsentNodes(region, view, options);
  const promotable = listActiveNodes(region, view).filter((node) => !isReader(findNode(view, node)));
  failIf(promotable.length === 0, `none of the nodes that answer may be promoted: ${region.present.join(', ')}`);
  const absent = [...region.silent.keys()];
  const choice = choosePrimary(view, { promotable, absent });
  if (choice.loss !== undefined)
    failIf(
      options.acceptLoss === undefined,
      `a start without ${absent.join(', ')} may lose data: ${choice.loss}. Start the missing nodes, or add --accept-loss all`,
    );
  const steps: readonly Step[] = [
    { says: `start the cluster on ${region.present.join(', ')}, unless it runs`, run: () => startCluster(region) },
    ...withoutAbsent,
    {
      says:
        choice.proven === undefined
          ? 'wait until the region has a primary'
          : `start PostgreSQL, with ${choice.proven} as the primary`,
      run: () => startPrimary(region, choice),
    },
    { says: 'wait until the standbys stream, and test a commit', run: (addResult) => finishStart(region, addResult) },
  ];
  return {
    summary: `start the region ${region.spec.region}`,
    steps,
    wait: 'until the region has a primary',
    warnings: listWarnings(choice, absent),
  };
}

const listActiveNodes = ({ present }: ReachedRegion, view: View): readonly string[] =>
  present.filter((node) => findNode(view, node)?.standby === false);

function listWarnings({ proven, forced, loss }: Choice, absent: readonly string[]): readonly string[] {
  if (absent.length === 0) return [];
  const names = absent.join(' or ');
  return [
    ...(proven === undefined
      ? []
      : [`${proven} had all WAL at cfha stop. No commit is lost, unless ${names} has been started alone since.`]),
    ...(loss === undefined ? [] : [`Warning: ${loss}.`]),
    ...(forced.length === 0 ? [] : ['Warning: the promotion drops the logical replication slots.']),
    `Warning: if ${names} still runs behind a cut network, or is only suspended, two primaries may accept writes.`,
  ];
}

const startCorosyncScript = `systemctl start corosync
if systemctl --quiet is-enabled corosync-qdevice 2>/dev/null; then systemctl start corosync-qdevice; fi`;

/** All nodes join Corosync first, because Pacemaker fences a node that it misses at its start. */
async function startCluster(region: ReachedRegion): Promise<void> {
  await runOnAll(region, scriptArgv(startCorosyncScript));
  await runOnAll(region, ['systemctl', 'start', 'pacemaker']);
  await waitUntil(region, `${region.present.join(', ')} are members of one cluster`, async () => {
    const { view } = await surveyRegion(region);
    return region.present.every((node) => findNode(view, node)?.online === true);
  });
}

const banId = 'cfha-start';
const banMs = 600_000;

/** After a clean stop all nodes have the same WAL, so only a ban makes the election's result certain. */
async function startPrimary(region: ReachedRegion, { proven, forced }: Choice): Promise<void> {
  const { view, on } = await surveyRegion(region);
  failIf(view.maintenance, 'the region is paused, so Pacemaker starts nothing. Run cfha resume');
  const node = findNode(view, proven ?? '')?.name;
  if (node !== undefined)
    await runOn(
      region,
      on,
      createBanArgv(view, {
        id: banId,
        operation: 'ne',
        node,
        role: 'Promoted',
        until: new Date(timeOfDayMs() + banMs),
      }),
    );
  try {
    for (const one of forced) await runOn(region, on, acceptedLossArgv(view, one, 'all'));
    if (isStoppedByCommand(view)) await runOn(region, on, enableCloneArgv(view));
    await waitUntil(region, 'a node is the primary, and has the virtual IP', async () => {
      const now = (await surveyRegion(region)).view;
      return (
        findServingNode(region, now) !== undefined ||
        describeProgress(region, now, proven === undefined ? region.present : [proven])
      );
    });
  } finally {
    await runOn(region, on, deleteConstraintArgv(banId));
    for (const one of region.present) await runOn(region, on, acceptedLossArgv(view, one, undefined));
  }
  await runOn(region, on, deleteStopRecordArgv(view));
  region.report('  the region has a primary again');
}

function findServingNode({ present }: ReachedRegion, view: View): string | undefined {
  const serving = view.nodes.find(
    (node) =>
      isPrimary(view, node) &&
      node.pendingOperation === undefined &&
      (view.vip === undefined || view.vip.on === node.name),
  );
  return present.find((name) => findNode(view, name) === serving);
}

/** Returns a text for `waitUntil` that changes while one of the nodes advances. Throws if Pacemaker has given up on all of them. */
async function describeProgress(
  region: ReachedRegion,
  view: View,
  awaited: readonly string[],
): Promise<string | false> {
  const nodes = awaited.flatMap((name) => findNode(view, name) ?? []);
  const reasons = nodes.map(({ name, reason = 'no reason is recorded' }) => `${name} (${reason})`);
  failIf(
    nodes.every(({ failures }) => failures === Infinity),
    `PostgreSQL does not start on ${reasons.join(', ')}. See cfha status`,
  );
  const describe = async (name: string): Promise<string | false> => {
    const rejoin = getAttribute(view, findNode(view, name), 'rejoin');
    return rejoin === undefined
      ? describeReplay(region, name, readAgentParameters(view).pgdata)
      : `${name} rejoins: ${rejoin}`;
  };
  return (await Promise.all(awaited.map(describe))).filter(Boolean).join('; ') || false;
}

/** Returns undefined until the standby is back. One with a replay delay streams only when its own WAL has run out. */
function describeStandby(view: View, name: string): string | undefined {
  const node = findNode(view, name);
  if (getReplayDelaySeconds(node) > 0 && node?.role !== undefined) return `${name} runs as a delayed reader.`;
  return isStreaming(view, node) ? `${name} streams.` : undefined;
}

async function finishStart(region: ReachedRegion, addResult: AddResult): Promise<void> {
  await waitUntil(region, 'all standbys stream', async () => {
    const { view } = await surveyRegion(region);
    const primary = findServingNode(region, view);
    if (primary === undefined) return false;
    // No earlier, because bootstrap needs a primary to finish the change.
    expectNoNodeChange(view);
    const standbys = listActiveNodes(region, view).filter((node) => node !== primary);
    const awaited = standbys.filter((node) => describeStandby(view, node) === undefined);
    if (awaited.length > 0) return describeProgress(region, view, awaited);
    await expectCommit(region, locateServer(view, primary));
    addResult(
      `${primary} is the primary at ${view.vip?.address ?? 'its own address'}, and has completed a test commit.`,
    );
    for (const line of standbys.flatMap((node) => describeStandby(view, node) ?? [])) addResult(line);
    return true;
  });
  for (const node of region.silent.keys())
    addResult(`${node} is missing, and rejoins as a standby when it boots; then see cfha status.`);
}
