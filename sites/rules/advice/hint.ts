// One row of the tables that advise on the roles of the sites.
import { act, type Remedy } from '../../../status/judge/finding.ts';
import { formatRemedy } from '../../../status/report/wording.ts';
import { findOtherSite } from '../../config/site-name.ts';
import { isLeaseRunning } from '../../lease/majority.ts';
import type { Facts } from '../facts.ts';

/** `sentence`: the line `to do`. `remedy`: the same as data, if the advice is one command or a wait. */
export type ActionHint = readonly [applies: boolean, sentence: string, remedy?: Remedy | undefined];

export const adviseRejoin = (node: string, kind: 'act' | 'act if lasting' = 'act'): Remedy => ({
  kind,
  action: 'cfha sites rejoin',
  node,
  lossy: true,
});
export const adviseWatchStart = (node: string): Remedy => act('systemctl start cfha-global-watch', node);
export const getOwnHostName = ({ region, hosts, site }: Facts): string => region?.node ?? hosts[site];
export const hintAtRemedy = (applies: boolean, remedy: Remedy): ActionHint => [applies, formatRemedy(remedy), remedy];
export const describeCost = (host: string): string => `which gives up the commits that only ${host} has`;

export const holdsOtherSiteLease = ({ reports, site }: Facts): boolean =>
  reports !== undefined && isLeaseRunning(reports, findOtherSite(site), site);
