// Evaluates the status that each site has reported: which site accepts writes, and whether the standby streams.
import { getOwn } from '../../lib/own-property.ts';
import type { DrillObservation, HostStates } from '../drills/drill.ts';
import { formatPairAdvice, judgeSiteAlone } from '../../sites/status/judge/judgement.ts';
import { isServing } from '../../sites/status/judge/pair.ts';
import type { SiteView } from '../../sites/status/judge/site-view.ts';

/**
 * The status of a site during a drill. `boot`: the kernel's ID of the current boot; undefined if it could not be read.
 */
export type ObservedSite = SiteView & { readonly boot?: string | undefined };

export const acceptsWrites = (status: SiteView | undefined): boolean =>
  status !== undefined && isServing(status) && judgeSiteAlone(status).code !== 4;

export const isStreaming = (status: SiteView | undefined): boolean =>
  status?.here.server === 'standby' && status.lag !== undefined;

type PairRoles = { readonly primary: string; readonly standby: string };

/** Returns why the pair is not healthy: its primary does not accept writes, or its standby does not stream. */
export function findPairProblems(states: HostStates<SiteView>, { primary, standby }: PairRoles): readonly string[] {
  const describe = (host: string): string => {
    const status = getOwn(states, host);
    if (status === undefined) return 'no answer';
    return `${describeServerAndGate(status)}: ${formatPairAdvice(judgeSiteAlone(status))}`;
  };
  return [
    ...(acceptsWrites(getOwn(states, primary)) ? [] : [`${primary} does not accept writes (${describe(primary)})`]),
    ...(isStreaming(getOwn(states, standby)) ? [] : [`${standby} does not stream (${describe(standby)})`]),
  ];
}

/** Returns the state of PostgreSQL and of the gate on each site, in one line. */
export function describePair({ states }: Pick<DrillObservation<SiteView>, 'states'>): string {
  return Object.entries(states)
    .map(([host, status]) => `${host}: ${status === undefined ? 'no answer' : describeServerAndGate(status)}`)
    .join('; ');
}

const describeServerAndGate = ({ here }: SiteView): string => `${here.server}, gate ${here.gate}`;

/** Returns the sites that have booted between two observations. */
export function listRebootedSites(now: HostStates<ObservedSite>, before: HostStates<ObservedSite>): readonly string[] {
  return Object.keys(now).filter((host) => {
    const boot = getOwn(now, host)?.boot;
    const earlier = getOwn(before, host)?.boot;
    return boot !== undefined && earlier !== undefined && boot !== earlier;
  });
}
