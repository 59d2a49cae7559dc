// The hosts of a site. A site is one server, or a region: several nodes under Pacemaker, whose address is the virtual
// IP.
import type { PairSpec } from './schema.ts';
import { siteNames } from './site-name.ts';

export type SiteSpec = PairSpec['first'];
export type SiteHost = Readonly<{ host: string; address: string }>;
type BothSites = Readonly<Record<'first' | 'second', SiteSpec>>;

export const isRegion = ({ nodes }: SiteSpec): boolean => nodes !== undefined;

export const hasRegion = (spec: BothSites): boolean => siteNames.some((site) => isRegion(spec[site]));

/** Returns the hosts that run PostgreSQL for this site: the single server, or all nodes of the region. */
export const listSiteHosts = ({ host, address, nodes }: SiteSpec): readonly SiteHost[] => nodes ?? [{ host, address }];

export const listHostNames = (site: SiteSpec): readonly string[] => listSiteHosts(site).map(({ host }) => host);

export const listHostAddresses = (site: SiteSpec): readonly string[] =>
  listSiteHosts(site).map(({ address }) => address);

export const listNodeAddresses = (spec: BothSites): readonly string[] =>
  siteNames.flatMap((site) => (isRegion(spec[site]) ? listHostAddresses(spec[site]) : []));
