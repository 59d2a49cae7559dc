// Reads and changes the Pacemaker cluster of a site that is a region. These functions stop and start PostgreSQL on all
// nodes, and grant or revoke the ticket. Pacemaker promotes a node only while the region has that ticket.
import { timeOfDayMs, waitUntil } from '../../lib/host/clock.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { findNode, getAttribute, parseRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import {
  deleteUpstreamArgv,
  grantTicketArgv,
  revokeTicketArgv,
  switchoverAttribute,
} from '../../lib/pacemaker/cib/site-role.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { disableCloneArgv, enableCloneArgv, refreshArgv } from '../../lib/pacemaker/clone-resource.ts';
import { attributes, type AttributeKey } from '../../meta/attributes.ts';
import { findOwnHost, type Site } from '../config/site.ts';
import type { RegionFacts } from '../rules/facts.ts';
import { runProgram } from '../site/programs.ts';

export type RegionSite = Pick<Site, 'spec' | 'site' | 'exec'>;

const cibTimeoutSeconds = 30;
/** Time limit for the stop of all nodes. Pacemaker's timeouts of the operations demote and stop end earlier. */
const stopTimeoutSeconds = 600;

export const runClusterProgram = (site: Pick<Site, 'exec'>, argv: Argv): Promise<string> =>
  runProgram(site, argv, cibTimeoutSeconds);

/** Returns the state of the region. Throws `OperationalError` if Pacemaker does not answer within `timeoutMs`. */
export async function readRegionView(
  { exec }: Pick<Site, 'exec'>,
  timeoutMs = cibTimeoutSeconds * 1000,
): Promise<View> {
  return parseRegionView(await exec({ argv: queryCibArgv, timeoutMs }), undefined, timeOfDayMs());
}

/**
 * Returns the region's role as Pacemaker reports it. The role is undefined if the CIB cannot be read, or if this node
 * has no quorum.
 */
export async function lookAtRegion(site: RegionSite, timeoutMs: number): Promise<RegionFacts> {
  const node = findOwnHost(site).host;
  try {
    return summarizeRegion(await readRegionView(site, timeoutMs), node);
  } catch (error) {
    if (error instanceof OperationalError) return { node, role: undefined, isPromoted: false };
    throw error;
  }
}

/**
 * Returns what the failover rules need from the CIB. A region without the ticket constraint has no `siteRole`, and
 * counts as `leading`.
 */
export function summarizeRegion(view: View, node: string): RegionFacts {
  const own = findNode(view, node);
  const switching = view.nodes.find((one) => one !== own && one.online && switchoverAttribute.name in one.attributes);
  return {
    node,
    role: view.quorate ? (view.siteRole ?? 'leading') : undefined,
    isPromoted: own?.role === 'Promoted',
    disabledClone: view.meta['target-role'] === 'Stopped' ? view.clone : undefined,
    isPaused: view.maintenance,
    switchingNode: switching?.name,
  };
}

/** Sets the agent's attributes of all nodes. `values` returns them for one node; undefined deletes an attribute. */
export async function setNodeAttributes(
  site: Pick<Site, 'exec'>,
  view: View,
  values: (node: string) => Partial<Record<AttributeKey, string | undefined>>,
): Promise<void> {
  for (const node of view.nodes)
    for (const [key, value] of Object.entries(values(node.name)) as [AttributeKey, string | undefined][]) {
      const { name, lifetime } = attributes[key];
      if (getAttribute(view, node, key) !== value)
        await runClusterProgram(
          site,
          writeAttributeArgv({ node: node.name, name: name(view.resource), lifetime, value }),
        );
    }
}

/** Throws `OperationalError` if Pacemaker would not act on a change of the region. */
export function expectUnpaused({ maintenance }: View): void {
  if (maintenance) throw new OperationalError('the region is paused, so Pacemaker does not act: run cfha resume');
}

/**
 * Stops PostgreSQL on all nodes, and revokes the ticket. Throws `OperationalError` if a node has not stopped in time.
 */
export async function stopRegion(site: RegionSite): Promise<void> {
  const view = await readRegionView(site);
  expectUnpaused(view);
  await runClusterProgram(site, disableCloneArgv(view));
  const isStopped = async () =>
    (await readRegionView(site)).nodes.every(
      ({ online, lost, role, pendingOperation }) => !lost && (!online || (role ?? pendingOperation) === undefined),
    );
  if (!(await waitUntil(isStopped, stopTimeoutSeconds)))
    throw new OperationalError(`the region has not stopped within ${stopTimeoutSeconds} s: run cfha status`);
  // The ticket, without which Pacemaker promotes no node, is revoked last. While a standby still runs,
  // `cfha sites watch` on its node could grant a missing ticket again.
  await runClusterProgram(site, revokeTicketArgv);
}

/** Lets Pacemaker start PostgreSQL on all nodes, and returns without waiting. */
export async function startRegion(site: RegionSite): Promise<void> {
  await runClusterProgram(site, enableCloneArgv(await readRegionView(site)));
}

/**
 * Lets Pacemaker promote a node, and returns without waiting. If the nodes stream from the other site, this function
 * removes that site's address from the resource's parameters, so Pacemaker restarts the nodes first. `primary`: the
 * node to promote; without it, the nodes elect the one with the most WAL.
 */
export async function promoteRegion(site: RegionSite, primary?: string): Promise<void> {
  const view = await readRegionView(site);
  expectUnpaused(view);
  if (view.siteRole === 'following') {
    const chosen = (node: string) => (findNode(view, primary ?? '')?.name === node ? 'LATEST' : 'DISCONNECT');
    await setNodeAttributes(site, view, (node) => ({ dataStatus: primary === undefined ? undefined : chosen(node) }));
    await removeLeftFailures(site, view);
    await runClusterProgram(site, deleteUpstreamArgv);
  }
  await runClusterProgram(site, grantTicketArgv);
}

const probeTimeoutSeconds = 30;

/**
 * With new parameters, a left failure would restart each primary on its node. The probe must begin before the
 * parameters change, or Pacemaker would see no reason for a restart.
 */
async function removeLeftFailures(site: RegionSite, view: View): Promise<void> {
  for (const { name } of view.nodes.filter(({ leftFailure }) => leftFailure !== undefined)) {
    await runClusterProgram(site, refreshArgv(view, name));
    const isProbed = async (): Promise<boolean> => {
      const node = findNode(await readRegionView(site), name);
      return node?.online !== true || (node.hasHistory === true && node.leftFailure === undefined);
    };
    if (!(await waitUntil(isProbed, probeTimeoutSeconds)))
      throw new OperationalError(`Pacemaker has not probed ${name} within ${probeTimeoutSeconds} s: run cfha status`);
  }
}
