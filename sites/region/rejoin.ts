// `cfha rejoin` on a region: makes every node a standby of the other site. cfha's resource agent compares each
// node's WAL with the other site's, and rewinds or clones the node, as it does within a region.
import { monotonicMs, waitUntil } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { getAttribute, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { setUpstreamArgv } from '../../lib/pacemaker/cib/site-role.ts';
import { listCleanupCommands } from '../../lib/pacemaker/clone-resource.ts';
import { listSiteHosts } from '../config/site-hosts.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { queryHostServer } from '../site/site-facts.ts';
import {
  expectUnpaused,
  readRegionView,
  runClusterProgram,
  setNodeAttributes,
  startRegion,
  stopRegion,
} from './cluster.ts';
import { addTicketConstraint } from './membership.ts';

/** The rejoin fails if a node does not stream, and no node has run a rewind or clone for this time, in ms. */
const maxIdleMs = 300_000;
/** Time limit for the whole rejoin, in seconds. A node may need a base backup. */
const rejoinTimeoutSeconds = 24 * 3600;

/**
 * Returns the nodes of this region that have no WAL receiver, or have not received the WAL up to `position`. Timelines
 * are not compared, because `queryHostServer` can return an outdated timeline for a standby. The agent rejoins a node
 * that has diverged.
 */
export async function listNonStreamingNodes(site: Site, position = 0n): Promise<readonly string[]> {
  const nodes = listSiteHosts(site.spec[site.site]);
  const answers = await Promise.all(nodes.map((node) => queryHostServer(site, node)));
  const streams = (answer: (typeof answers)[number] | undefined): boolean =>
    answer !== undefined && 'says' in answer && answer.says.walReceiver && (answer.says.received ?? 0n) >= position;
  return nodes.filter((_, index) => !streams(answers[index])).map(({ host }) => host);
}

/**
 * Returns when all nodes stream from the other site. Throws `OperationalError` if a node is absent, or cannot follow.
 */
export async function rejoinRegion(site: Site, clone: boolean): Promise<void> {
  expectAllNodesPresent(await readRegionView(site));
  // The ticket constraint may be missing, because `cfha sites remove` on one node deletes it for the whole region.
  await addTicketConstraint(site);
  site.log(['INFO', 'Stopping PostgreSQL on all nodes of the region']);
  await stopRegion(site);
  const view = await readRegionView(site);
  await runClusterProgram(site, setUpstreamArgv(view.resource, getOtherSiteSpec(site).address));
  // The attributes about earlier promotions are deleted, because they describe the region's former data. The data
  // status DISCONNECT keeps the nodes from electing a primary while they stream from the other site.
  const records = { timeline: undefined, promoting: undefined, handover: undefined, dataStatus: 'DISCONNECT' };
  await setNodeAttributes(site, view, () => ({ ...records, rejoinConsent: clone ? 'clone' : 'rewind,clone' }));
  for (const argv of listCleanupCommands(view)) await runClusterProgram(site, argv);
  site.log([
    'INFO',
    'Starting the nodes as standbys of the other site. cfha status shows the progress of a rewind or clone',
  ]);
  await startRegion(site);
  await waitUntilAllStream(site);
}

/**
 * Throws if the region is paused, or a node is offline or in standby mode. Such a node would return with data that the
 * agent has not compared with the other site's.
 */
export function expectAllNodesPresent(view: View): void {
  expectUnpaused(view);
  const absent = view.nodes.find(({ online, standby }) => !online || standby);
  if (absent !== undefined)
    throw new OperationalError(
      `${absent.name} is ${absent.online ? 'in standby mode' : 'not in the cluster'}, so its data cannot be compared with the other site’s: run pcs ${absent.online ? 'node unstandby' : 'cluster start'} ${absent.name}`,
    );
}

async function waitUntilAllStream(site: Site): Promise<void> {
  let activeMs = monotonicMs();
  const hasEnded = async (): Promise<boolean> => {
    const detached = await listNonStreamingNodes(site);
    const view = await readRegionView(site);
    if (view.nodes.some((node) => getAttribute(view, node, 'rejoin') !== undefined)) activeMs = monotonicMs();
    else if (detached.length > 0) throwIfStuck(view, { detached, idleMs: monotonicMs() - activeMs });
    return detached.length === 0 && view.nodes.every(({ role }) => role === 'Unpromoted');
  };
  if (!(await waitUntil(hasEnded, rejoinTimeoutSeconds)))
    throw new OperationalError('the nodes do not stream after 24 hours: run cfha status');
}

function throwIfStuck(view: View, { detached, idleMs }: { detached: readonly string[]; idleMs: number }): void {
  const hasGivenUp = (node: NodeView): boolean => node.failures === Infinity && node.role === undefined;
  const failed = view.nodes.find(hasGivenUp);
  if (failed !== undefined)
    throw new OperationalError(
      `${failed.name} does not start as a standby of the other site (${failed.reason ?? 'see cfha status'}): repair that, then run this command again`,
    );
  if (idleMs > maxIdleMs)
    throw new OperationalError(
      `no WAL is streamed to ${detached.join(', ')} after ${maxIdleMs / 1000} s: check PostgreSQL’s log there, then run this command again`,
    );
}
