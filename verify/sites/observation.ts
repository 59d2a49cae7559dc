// Evaluates the status that each site has reported: which site accepts writes, and whether the standby streams.
import { getOwn } from '../../lib/own-property.ts';
import type { DrillObservation, HostStates } from '../drills/drill.ts';
import type { PairStatus } from '../../sites/rules/pair-status.ts';

/**
 * The status of a site during a drill. `boot`: the kernel's ID of the current boot; undefined if it could not be read.
 */
export type ObservedSite = PairStatus & { readonly boot?: string | undefined };

/** What a site reports about itself. `answers`: the values that site-facts.ts reads, by their keys. */
export type SiteFacts = {
  readonly status: PairStatus;
  readonly answers: Readonly<Record<string, string | undefined>>;
  /** Seconds by which the site's clock is ahead of this machine's. */
  readonly clockSeconds: number;
};

/** The facts of one site, or in `silent` the reason why the site does not answer. */
export type SiteAnswer = { readonly host: string } & (SiteFacts | { readonly silent: string });

export type PairFacts = {
  readonly first: SiteAnswer;
  readonly second: SiteAnswer;
  readonly hasWitnesses: boolean;
  readonly hasArchive: boolean;
};

export const acceptsWrites = (status: PairStatus | undefined): boolean => status?.writable === 'here';

export const isStreaming = (status: PairStatus | undefined): boolean =>
  status?.here.server === 'standby' && status.lag?.bytes !== undefined;

type PairRoles = { readonly primary: string; readonly standby: string };

/** Returns why the pair is not healthy: its primary does not accept writes, or its standby does not stream. */
export function findPairProblems(states: HostStates<PairStatus>, { primary, standby }: PairRoles): readonly string[] {
  const describe = (host: string): string => {
    const status = getOwn(states, host);
    return status === undefined ? 'no answer' : `${describeServerAndGate(status)}: ${status.todo}`;
  };
  return [
    ...(acceptsWrites(getOwn(states, primary)) ? [] : [`${primary} does not accept writes (${describe(primary)})`]),
    ...(isStreaming(getOwn(states, standby)) ? [] : [`${standby} does not stream (${describe(standby)})`]),
  ];
}

/** Returns the state of PostgreSQL and of the gate on each site, in one line. */
export function describePair({ states }: Pick<DrillObservation<PairStatus>, 'states'>): string {
  return Object.entries(states)
    .map(([host, status]) => `${host}: ${status === undefined ? 'no answer' : describeServerAndGate(status)}`)
    .join('; ');
}

const describeServerAndGate = ({ here }: PairStatus): string => `${here.server}, gate ${here.gate}`;

/** Returns the sites that have booted between two observations. */
export function listRebootedSites(now: HostStates<ObservedSite>, before: HostStates<ObservedSite>): readonly string[] {
  return Object.keys(now).filter((host) => {
    const [boot, earlier] = [getOwn(now, host)?.boot, getOwn(before, host)?.boot];
    return boot !== undefined && earlier !== undefined && boot !== earlier;
  });
}
