// Summarises the status of a pair of sites for `cfha sites status`: where clients can write, the lag, and what to do.
import type { SiteRole } from '../../lib/pacemaker/cib/site-role.ts';
import { findOtherSite, siteNames } from '../config/site-name.ts';
import { answersAsPrimary, refusesCheck, type Facts, type GateStatus, type ServerState } from './facts.ts';
import {
  summarizeRetention,
  formatRetention,
  type RetainedWal,
  type RetentionStatus,
} from '../wal-retention/policy.ts';
import type { VoterReports } from '../lease/voter.ts';
import type { RecoveryReport } from './recovery-wait.ts';
import { holdsUnusedEpoch, isOtherSiteRogue } from './step-down.ts';
import { formatPairPromises, listPairPromises, type PairPromises } from './pair-promises.ts';
import { canFollowOtherSite, isPeerAcceptingClients, isStandbyWithinRegion, selectRegionAction } from './region.ts';
import {
  hasWitnessesForFailover,
  isOwnVoterSilent,
  isTooFarBehind,
  selectNextAction,
  type PortReachability,
} from './next-action.ts';
import { isLeaseRunning, countWitnessesNeeded } from '../lease/majority.ts';
import { describeLoss } from './loss/bound.ts';

/** `lossSeconds`: at most the commits of this time were lost; null if unknown. `lossBytes`: at least this much WAL was lost. */
export type Promotion = { readonly at: string; readonly lossSeconds: number | null; readonly lossBytes: number };

export type PairStatus = {
  readonly here: {
    readonly host: string;
    readonly site: string;
    /** Only on a node of a region, where `host` is the node's name. `role` is missing if Pacemaker was not asked or does not answer. */
    readonly region?: { readonly name: string; readonly role?: SiteRole };
    readonly server: ServerState;
    readonly gate: GateStatus;
    readonly timeline?: number | undefined;
    readonly position?: string | undefined;
    readonly epoch: number;
  };
  readonly there: {
    readonly host: string;
    readonly server: string;
    readonly timeline?: number;
    readonly position?: string | undefined;
  };
  readonly lag?: { readonly bytes: string | undefined; readonly seconds?: number | undefined };
  readonly witnesses?: {
    readonly answer: number;
    readonly of: number;
    readonly needed: number;
    readonly epoch: number;
    /** The addresses of the witnesses that do not answer. */
    readonly silent?: readonly string[];
  };
  /** Only in a pair with witnesses. `holder`: the host with a valid lease. `ownVoter`: whether this site's voter answers. */
  readonly lease?: { readonly holder: string | null; readonly ownVoter: boolean };
  /** Whether the failover service runs. `cron`: this site has a cron job instead of the service `cfha sites watch`. */
  readonly watch?: 'runs' | 'stopped' | 'cron';
  /** Whether the service that keeps the barrier works. */
  readonly guard?: 'runs' | 'stopped';
  /** The last promotion on this host, while its site is the primary. */
  readonly promotion?: Promotion;
  /** Only in a pair without witnesses. */
  readonly promises?: PairPromises;
  /** How many witnesses tried to connect to this site's PostgreSQL port, and how many reached it. */
  readonly outside?: PortReachability;
  /** The WAL that this site retains so that the other site can be rewound. */
  readonly kept?: RetentionStatus;
  /** The repairs that the last inspection of the WAL archives has recommended. These findings do not change the exit code. */
  readonly archive?: readonly string[];
  /** Where clients can write: on this host, on another node of this region, on the other site, or nowhere. */
  readonly writable: 'here' | 'in this region' | 'there, if its gate is open' | 'nowhere';
  readonly todo: string;
  /** The exit code. 0: healthy; 3: clients can write, but a failover is not possible; 4: clients cannot write. */
  readonly code: 0 | 3 | 4;
};

/** `here`: the end of WAL on this site. `sent`: on a primary, the LSN up to which the standby has flushed the WAL. */
type WalPositions = { readonly here: bigint | undefined; readonly sent: bigint | undefined };

/** Returns how many bytes of the primary's WAL the standby has not received; undefined if unknown. */
export function calculateLagBytes(facts: Facts, { here, sent }: WalPositions): bigint | undefined {
  const { server, other } = facts;
  if (server === 'primary') return calculateUnreceivedBytes(here, sent);
  return facts.streams && canFollowOtherSite(facts) && answersAsPrimary(other)
    ? calculateUnreceivedBytes(other.position, here)
    : undefined;
}

function calculateUnreceivedBytes(written: bigint | undefined, received: bigint | undefined): bigint | undefined {
  if (written === undefined || received === undefined) return undefined;
  return written > received ? written - received : 0n;
}

/** What the status needs in addition to `Facts`: the end of WAL on both sites, the lag, the port test and the retained WAL. */
type Measurements = {
  readonly here: string | undefined;
  readonly there: string | undefined;
  readonly lag: bigint | undefined;
  readonly seconds: number | undefined;
  readonly outside?: PortReachability | undefined;
  readonly kept?: RetainedWal | undefined;
  readonly watch?: PairStatus['watch'];
  readonly guard?: PairStatus['guard'];
  readonly promotion?: Promotion | undefined;
  readonly recovery?: RecoveryReport | undefined;
  readonly witnessAddresses?: readonly string[] | undefined;
};

export function summarizePairStatus(facts: Facts, seen: Measurements): PairStatus {
  const { hosts, site, server, gate, timeline, state, other, reports } = facts;
  const writable = findWritableSite(facts);
  const host = hosts[findOtherSite(site)];
  const lag = seen.lag === undefined ? {} : { lag: { bytes: seen.lag.toString(), seconds: seen.seconds } };
  return {
    here: { ...summarizeHost(facts), site, server, gate, timeline, position: seen.here, epoch: state.epoch },
    there: other.answers
      ? { host, server: other.inRecovery ? 'standby' : 'primary', timeline: other.timeline, position: seen.there }
      : { host, server: `${refusesCheck(other) ? 'runs, but fails the check' : 'does not answer'} (${other.because})` },
    ...lag,
    ...(reports === undefined
      ? { promises: listPairPromises(facts.needsConfirmation === true) }
      : { witnesses: summarizeWitnesses(reports, seen), lease: summarizeLease(facts, reports) }),
    ...summarizeMeasurements(seen),
    writable,
    todo: selectRegionAction(facts, isServiceStopped(seen)) ?? selectNextAction(facts, seen),
    code: selectExitCode(writable, isFailoverPossible(facts, seen)),
  };
}

function summarizeHost({ hosts, site, region }: Facts): Pick<PairStatus['here'], 'host' | 'region'> {
  if (region === undefined) return { host: hosts[site] };
  const { node, role } = region;
  return { host: node, region: { name: hosts[site], ...(role && { role }) } };
}

const summarizeMeasurements = ({ outside, kept, watch, guard, promotion }: Measurements) => ({
  ...(outside === undefined ? {} : { outside }),
  ...(kept === undefined ? {} : { kept: summarizeRetention(kept) }),
  ...(watch === undefined ? {} : { watch }),
  ...(guard === undefined ? {} : { guard }),
  ...(promotion === undefined ? {} : { promotion }),
});

function summarizeLease({ hosts, site }: Facts, reports: VoterReports): NonNullable<PairStatus['lease']> {
  const holder = siteNames.find((name) => isLeaseRunning(reports, name, site));
  return { holder: holder === undefined ? null : hosts[holder], ownVoter: reports.own !== undefined };
}

/**
 * Whether the pair has a standby site that could take over. If the primary site is a Pacemaker cluster, its standby nodes cannot measure
 * the other site's lag. On such a node it is enough that the other site answers.
 */
const hasStandbySite = (facts: Facts, lag: bigint | undefined): boolean =>
  isStandbyWithinRegion(facts) ? facts.other.answers : lag !== undefined && facts.region?.isPaused !== true;

const isServiceStopped = ({ watch, guard }: Measurements): boolean => watch === 'stopped' || guard === 'stopped';

const isFailoverPossible = (facts: Facts, seen: Measurements): boolean =>
  hasStandbySite(facts, seen.lag) &&
  !isTooFarBehind(facts) &&
  !isServiceStopped(seen) &&
  hasWitnessesForFailover(facts) &&
  !isOwnVoterSilent(facts);

function summarizeWitnesses(
  { witnesses, lying }: VoterReports,
  { witnessAddresses }: Measurements,
): NonNullable<PairStatus['witnesses']> {
  const answer = witnesses.filter((view) => view !== undefined);
  return {
    answer: answer.length,
    of: witnesses.length,
    needed: countWitnessesNeeded(witnesses.length, lying),
    epoch: Math.max(0, ...answer.map(({ epoch }) => epoch)),
    ...(witnessAddresses && { silent: witnessAddresses.filter((_, index) => witnesses[index] === undefined) }),
  };
}

function selectExitCode(writable: PairStatus['writable'], canFailOver: boolean): PairStatus['code'] {
  if (writable === 'nowhere') return 4;
  return canFailOver ? 0 : 3;
}

const isOtherSitePrimary = (facts: Facts): boolean =>
  answersAsPrimary(facts.other) || (refusesCheck(facts.other) && facts.streams && canFollowOtherSite(facts));

function findWritableSite(facts: Facts): PairStatus['writable'] {
  const { server, gate } = facts;
  if (server === 'primary' && gate === 'open') return 'here';
  if (isOtherSiteRogue(facts) || holdsUnusedEpoch(facts)) return 'nowhere';
  if (isPeerAcceptingClients(facts)) return 'in this region';
  return isOtherSitePrimary(facts) ? 'there, if its gate is open' : 'nowhere';
}

const formatWalPosition = (timeline: number | undefined, position: string | undefined): string =>
  `${timeline === undefined ? '' : `, timeline ${timeline}`}${position === undefined ? '' : ` at ${position}`}`;

const formatRegion = (region: PairStatus['here']['region']): string =>
  region === undefined ? '' : `, node of ${region.name}${region.role === undefined ? '' : ` (${region.role})`}`;

export const formatOwnSite = ({ server, timeline, position, gate, epoch, region }: PairStatus['here']): string =>
  `${server}${formatWalPosition(timeline, position)}, gate ${gate}, epoch ${epoch}${formatRegion(region)}`;

export function formatLag(lag: PairStatus['lag']): string {
  if (lag?.bytes === undefined) return 'unknown: no standby streams';
  return `${lag.bytes} bytes${lag.seconds === undefined ? '' : `, ${lag.seconds.toFixed(1)} s`}`;
}

export function formatPromotion({ here, promotion }: PairStatus): readonly string[] {
  if (promotion === undefined) return [];
  const { at, lossSeconds, lossBytes: bytes } = promotion;
  const loss = describeLoss({ ms: lossSeconds === null ? undefined : lossSeconds * 1000, bytes });
  return [`promoted   ${here.region?.name ?? here.host} at ${at}; possible loss: ${loss}`];
}

export const formatArchiveFindings = ({ archive = [] }: PairStatus): readonly string[] =>
  archive.map((what) => `WAL archive: ${what}`);

export function formatPairStatus(status: PairStatus): string {
  const { here, there, lag, witnesses, lease, outside, kept, promises } = status;
  const lines = [
    `writable   ${status.writable}`,
    `${here.host} (here)   ${formatOwnSite(here)}`,
    `${there.host}   ${there.server}${formatWalPosition(there.timeline, there.position)}`,
    `lag   ${formatLag(lag)}`,
    ...(witnesses === undefined
      ? ['witnesses   none', ...formatPairPromises(promises)]
      : [
          `witnesses   ${witnesses.answer} of ${witnesses.of} answer, ${witnesses.needed} are needed to take over, epoch ${witnesses.epoch}`,
        ]),
    ...(lease === undefined ? [] : [`lease   ${lease.holder ?? 'no site'}`]),
    ...(outside === undefined
      ? []
      : [`port   ${outside.reached} of ${outside.tried} witnesses reach the PostgreSQL port of ${here.host}`]),
    ...(kept === undefined ? [] : [`kept   ${formatRetention(kept)}`]),
    ...formatPromotion(status),
    `to do   ${status.todo}`,
    ...formatArchiveFindings(status),
  ];
  return `${lines.join('\n')}\n`;
}
