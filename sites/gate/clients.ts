// Tells the clients of a site from the hosts of the pair, and ends the clients' connections.
import { endConnectionsArgv, listConnectionsArgv, type GateRules } from '../../lib/host/network/nftables.ts';
import { findProcess, isServerProcess, sendSignal } from '../../lib/host/processes/processes.ts';
import { listHostAddresses } from '../config/site-hosts.ts';
import { getOtherSiteSpec, listPeerNodes, type Site } from '../config/site.ts';
import { runProgram } from '../site/programs.ts';

/**
 * Returns the gate's port, and the addresses that the gate always admits for replication and checks: all other hosts of
 * both sites.
 */
export function buildGateRules(site: Pick<Site, 'spec' | 'site'>): GateRules {
  const peers = listPeerNodes(site).map(({ address }) => address);
  return { port: site.spec.postgres.port, always: [...listHostAddresses(getOtherSiteSpec(site)), ...peers] };
}

/** Resets all client connections to PostgreSQL, so that clients notice at once that they must connect again. */
export async function resetClientConnections(site: Site, timeoutMs = 5000): Promise<void> {
  await site.exec({ argv: endConnectionsArgv(buildGateRules(site)), timeoutMs });
}

/**
 * Terminates the backends that still have a client: some kernels cannot reset a connection. Needs no session, which a
 * full server denies.
 */
export async function terminateClientBackends(site: Site): Promise<void> {
  const server = { ...site.spec.postgres, uid: site.user.uid };
  const listing = await runProgram(site, listConnectionsArgv(buildGateRules(site)), 5);
  for (const [, pid] of listing.matchAll(/,pid=(\d+),/g)) {
    const owner = findProcess(Number(pid));
    // The postmaster owns each new connection for a moment.
    if (owner !== undefined && [owner.pid, owner.parent].every((one) => isServerProcess(one, server)))
      sendSignal(owner, 'SIGTERM');
  }
}
