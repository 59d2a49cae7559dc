// The parts of `cfha switchover` and `cfha failover` that differ for a region.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError, type Result } from '../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, getAttribute, isPrimary } from '../../lib/pacemaker/cib/region-view.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { switchoverAttribute } from '../../lib/pacemaker/cib/site-role.ts';
import { findLastCheckpoint, wasShutDownCleanly } from '../../lib/postgres/data/controldata.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { watchRecoveryRecords } from '../../meta/recovery-record.ts';
import { findOwnHost } from '../config/site.ts';
import { promoteRegion, readRegionView, runClusterProgram, type RegionSite } from './cluster.ts';
import { forgetMark, recordMark } from '../../lib/pacemaker/own-marks.ts';

/**
 * Time limit for the restart of the standbys and the promotion, in seconds, counted from the last advance of a
 * recovery.
 */
const promotionTimeoutSeconds = 600;

/**
 * Runs `work`, and meanwhile sets a node attribute that forbids this region's other nodes to take over from the other
 * site. Those nodes would otherwise treat the stopped primary as lost, and promote the region before the last WAL has
 * arrived. On this node, `cfha sites watch` cannot start a takeover either, because the command holds the lock that the
 * service needs.
 */
export async function withoutTakeover<T>(site: RegionSite, work: () => Promise<T>): Promise<T> {
  const node = findNode(await readRegionView(site), findOwnHost(site).host)?.name ?? '';
  const mark = (value?: string) => runClusterProgram(site, writeAttributeArgv({ node, ...switchoverAttribute, value }));
  await recordMark({ kind: switchoverAttribute.name, nodes: [node] }, site.exec);
  await mark('yes');
  try {
    return await work();
  } finally {
    await mark();
    await forgetMark(switchoverAttribute.name, site.exec);
  }
}

/**
 * Lets Pacemaker promote the region, and waits for its primary. If the region streams from the other site, Pacemaker
 * promotes this node, whose WAL the command has checked. Returns whether this node is the primary. Throws
 * `OperationalError` if the region has no primary in time.
 */
export async function promoteOwnNode(site: RegionSite): Promise<boolean> {
  const { host } = findOwnHost(site);
  await promoteRegion(site, host);
  if (!(await waitForPrimary(site)))
    throw new OperationalError(
      `this region has won the vote to become the primary site, but Pacemaker has promoted no node within ${promotionTimeoutSeconds} s: run cfha status`,
    );
  const view = await readRegionView(site);
  return isPrimary(view, findNode(view, host));
}

async function waitForPrimary(site: RegionSite): Promise<boolean> {
  const hasAdvanced = watchRecoveryRecords();
  for (let sinceMs = monotonicMs(); monotonicMs() - sinceMs < promotionTimeoutSeconds * 1000; await sleep(250)) {
    const view = await readRegionView(site);
    if (isPrimary(view, findPrimaryNode(view))) return true;
    if (hasAdvanced(view.nodes.map((node) => getAttribute(view, node, 'recovery')))) sinceMs = monotonicMs();
  }
  return false;
}

/**
 * Returns the LSN of the shutdown checkpoint of a stopped region; undefined unless this node was its last primary and
 * has shut down cleanly. `control`: the output of pg_controldata on this node. A clean shutdown in recovery counts too,
 * because Pacemaker's demotion may restart the node as a standby before the stop.
 */
export async function readRegionLastCheckpoint(site: RegionSite, control: Result): Promise<Lsn | undefined> {
  const view = await readRegionView(site);
  const wasLastPrimary = getAttribute(view, findNode(view, findOwnHost(site).host), 'dataStatus') === 'LATEST';
  return wasLastPrimary && wasShutDownCleanly(control) ? findLastCheckpoint(control) : undefined;
}
