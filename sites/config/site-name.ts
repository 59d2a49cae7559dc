// The names of the two sites of a pair. The first site is normally the primary.
/** The configuration of a pair of sites. Both sites have this file. A witness has either this file or witness.json. */
export const configFile = '/etc/cfha/global.yaml';

export const siteNames = ['first', 'second'] as const;
export type SiteName = (typeof siteNames)[number];

export function findOtherSite(site: SiteName): SiteName {
  return site === 'first' ? 'second' : 'first';
}
