// Asks the sites of a described pair for their state.
import type { Patience } from '../../lib/command/patience.ts';
import { openConnections, type Connections } from '../../lib/host/connections.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { stretchSshLimits } from '../../lib/host/ssh/ssh.ts';
import { isRegion } from '../config/site-hosts.ts';
import type { SiteReport } from '../status/judge/site-view.ts';
import { querySiteStatus } from '../status/site-access.ts';
import { listPairServers, type DescribedPair } from './described-pair.ts';

/** Commands are sent as they are given, because the key of `site_login` permits only exact calls. */
export function connectSites(pair: DescribedPair, timeout?: number): Connections {
  const isLocal = (address: string): boolean => isOwnAddress(address) && getOwnIdentity().uid === 0;
  return openConnections(
    listPairServers(pair).map(({ host, address }) => [
      host,
      isLocal(address) ? 'this host' : { ...pair.ssh, name: host, address },
    ]),
    stretchSshLimits(timeout) ?? { aliveSeconds: 2, aliveCount: 5 },
  );
}

export function withSites<T>(
  pair: DescribedPair,
  work: (sites: Connections) => Promise<T>,
  timeout?: number,
): Promise<T> {
  const sites = connectSites(pair, timeout);
  return work(sites).finally(sites.close);
}

/** `name`: as for `listPairServers`. */
export function querySiteReports(
  pair: DescribedPair,
  sites: Hosts,
  { name, ...patience }: Patience & { readonly name?: string | undefined },
): Promise<readonly SiteReport[]> {
  return Promise.all(
    listPairServers(pair, name).map(async ({ host, site }) => ({
      ...(await querySiteStatus(sites, host, patience)),
      ...(isRegion(pair[site]) ? { region: pair[site].host } : {}),
    })),
  );
}
