// Summarises the status of a pair of sites for `cfha sites status`: where clients can write, the lag, and what to do.
// The gate is the packet filter on PostgreSQL's port. The lease is the right to accept clients. An epoch is one site's numbered turn as the
// primary. The voters, a service on each site and each witness, grant both.
import type { SiteRole } from '../../lib/pacemaker/cib/site-role.ts';
import { findOtherSite, siteNames } from '../config/site-name.ts';
import type { Facts, GateStatus, ServerState } from './facts.ts';
import {
  summarizeRetention,
  formatRetention,
  type RetainedWal,
  type RetentionStatus,
} from '../wal-retention/policy.ts';
import type { VoterReports } from '../lease/voter.ts';
import { holdsUnusedEpoch, isOtherSiteRogue, isRogue } from './step-down.ts';
import { isWaitingForConfirmation } from './classification.ts';
import { formatPairPromises, listPairPromises, type PairPromises } from './pair-promises.ts';
import {
  canFollowOtherSite,
  isPeerAcceptingClients,
  isStandbyWithinRegion,
  selectRegionAction,
  type ActionHint,
} from './region.ts';
import { hasStreamedFromLastPrimary } from './role-change.ts';
import {
  hasEnoughWitnessAnswers,
  isEpochSuperseded,
  isLeaseRunning,
  isRenewalBlocked,
  countWitnessesNeeded,
} from '../lease/majority.ts';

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
  return canFollowOtherSite(facts) && other.answers && !other.inRecovery
    ? calculateUnreceivedBytes(other.position, here)
    : undefined;
}

function calculateUnreceivedBytes(written: bigint | undefined, received: bigint | undefined): bigint | undefined {
  if (written === undefined || received === undefined) return undefined;
  return written > received ? written - received : 0n;
}

type PortReachability = { readonly reached: number; readonly tried: number };

/** What the status needs in addition to `Facts`: the end of WAL on both sites, the lag, the port test and the retained WAL. */
type Measurements = {
  readonly here: string | undefined;
  readonly there: string | undefined;
  readonly lag: bigint | undefined;
  readonly seconds: number | undefined;
  readonly outside?: PortReachability | undefined;
  readonly kept?: RetainedWal | undefined;
  readonly watch?: PairStatus['watch'];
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
      : { host, server: `does not answer (${other.because})` },
    ...lag,
    ...(reports === undefined
      ? { promises: listPairPromises(facts.needsConfirmation === true) }
      : { witnesses: summarizeWitnesses(reports, seen), lease: summarizeLease(facts, reports) }),
    ...summarizeMeasurements(seen),
    writable,
    todo: selectRegionAction(facts, seen.watch === 'stopped') ?? selectNextAction(facts, seen),
    code: selectExitCode(writable, isFailoverPossible(facts, seen)),
  };
}

function summarizeHost({ hosts, site, region }: Facts): Pick<PairStatus['here'], 'host' | 'region'> {
  if (region === undefined) return { host: hosts[site] };
  const { node, role } = region;
  return { host: node, region: { name: hosts[site], ...(role && { role }) } };
}

const summarizeMeasurements = ({ outside, kept, watch }: Measurements) => ({
  ...(outside === undefined ? {} : { outside }),
  ...(kept === undefined ? {} : { kept: summarizeRetention(kept) }),
  ...(watch === undefined ? {} : { watch }),
});

function summarizeLease({ hosts, site }: Facts, reports: VoterReports): NonNullable<PairStatus['lease']> {
  const holder = siteNames.find((name) => isLeaseRunning(reports, name, site));
  return { holder: holder === undefined ? null : hosts[holder], ownVoter: reports.own !== undefined };
}

const isOwnVoterSilent = ({ reports }: Facts): boolean => reports !== undefined && reports.own === undefined;

/**
 * Whether the pair has a standby site that could take over. If the primary site is a Pacemaker cluster, its standby nodes cannot measure
 * the other site's lag. On such a node it is enough that the other site answers.
 */
const hasStandbySite = (facts: Facts, lag: bigint | undefined): boolean =>
  isStandbyWithinRegion(facts) ? facts.other.answers : lag !== undefined && facts.region?.isPaused !== true;

const isFailoverPossible = (facts: Facts, { lag, watch }: Measurements): boolean =>
  hasStandbySite(facts, lag) && watch !== 'stopped' && hasWitnessesForFailover(facts) && !isOwnVoterSilent(facts);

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

function hasWitnessesForFailover({ reports }: Facts): boolean {
  return reports === undefined || hasEnoughWitnessAnswers(reports);
}

function findWritableSite(facts: Facts): PairStatus['writable'] {
  const { server, gate, other } = facts;
  if (server === 'primary' && gate === 'open') return 'here';
  if (isOtherSiteRogue(facts) || holdsUnusedEpoch(facts)) return 'nowhere';
  if (isPeerAcceptingClients(facts)) return 'in this region';
  return other.answers && !other.inRecovery ? 'there, if its gate is open' : 'nowhere';
}

/**
 * Whether this primary cannot renew its lease, because the voters have already granted its standby a later epoch (turn as the primary).
 * That standby has not been promoted.
 */
function isLeaseBlocked(facts: Facts): boolean {
  const { server, site, reports, state } = facts;
  return (
    server === 'primary' &&
    isOtherSiteStandby(facts) &&
    reports !== undefined &&
    isRenewalBlocked(reports, site, state.epoch)
  );
}

/** Whether cfha's packet filter admits clients, but no witness can connect to the port. */
function isPortUnreachable({ gate }: Facts, outside: PortReachability | undefined): boolean {
  return gate === 'open' && outside?.reached === 0;
}

/** Returns what an administrator should do if this site is a standby and the primary does not answer. */
function selectActionWithoutPrimary(facts: Facts): string {
  const { hosts, site } = facts;
  const there = hosts[findOtherSite(site)];
  if (hasWitnessesForFailover(facts) && !hasStreamedFromLastPrimary(facts))
    return `bring ${there} back: this site has no record of streaming from ${there}, and is not promoted. If ${there} is lost, run cfha sites failover --accept-loss`;
  return site === 'second'
    ? `wait for the promotion here, or bring ${there} back`
    : `bring ${there} back; if it is lost, run cfha sites failover here: the first site is never promoted automatically`;
}

const getOtherHostName = ({ hosts, site }: Facts): string => hosts[findOtherSite(site)];
const isOtherSiteStandby = ({ other }: Facts): boolean => other.answers && other.inRecovery;

/**
 * Returns the command that starts PostgreSQL on a site. The first site starts through `cfha sites check-start`, the second through systemd.
 */
const describeStartCommand = ({ hosts, site }: Pick<Facts, 'hosts' | 'site'>): string =>
  `${hosts[site]}: ${site === 'first' ? 'cfha sites check-start' : 'systemctl start, with the service in postgres.service'}`;

/**
 * Returns what an administrator should do if this site is stopped and the other site is a standby, as after an interrupted switchover. The
 * advice prefers a start of this site, which loses nothing. Unlike a failover, a start also works if the witnesses disagree about which
 * site was the primary last.
 */
function selectActionForStoppedSite(facts: Facts): string {
  const { reports, site, state, startsAs } = facts;
  const there = getOtherHostName(facts);
  return startsAs === 'nothing' || (reports !== undefined && isEpochSuperseded(reports, site, state.epoch))
    ? `cfha sites failover on ${there}: it is a standby, and this site cannot be the primary`
    : `start the database here (${describeStartCommand(facts)}), because ${there} is a standby; if it cannot start, run cfha sites failover on ${there}`;
}

/** Returns which database to start if neither site answers. Only witnesses can show which site was the primary last. */
function selectActionWithoutServers({ hosts, site, reports, state, isOtherRegion }: Facts): string {
  if (reports === undefined)
    return `start the database of the site that was the primary last (${describeStartCommand({ hosts, site: 'first' })})`;
  const last = isEpochSuperseded(reports, site, state.epoch) ? findOtherSite(site) : site;
  const command =
    last !== site && isOtherRegion === true ? 'cfha status there' : describeStartCommand({ hosts, site: last });
  return `start the database on ${hosts[last]}, because the witnesses report no later primary (${command})`;
}

/**
 * Whether both sites run as primaries, and this site accepts no clients. This state can last: if the witnesses disagree about which site
 * was promoted last, neither site stops by itself.
 */
const hasTwoPrimariesWithoutLease = ({ server, gate, other, reports }: Facts): boolean =>
  reports !== undefined && server === 'primary' && gate !== 'open' && other.answers && !other.inRecovery;

const listStoppedServerHints = (facts: Facts): readonly ActionHint[] => {
  const { server, other, hosts, site } = facts;
  const byJob = describeStartCommand(facts);
  return [
    [server === 'starting', 'the database here is starting or stopping: run cfha sites status again'],
    [server === 'hung', 'the database here runs, but does not answer: check its log'],
    [server === 'stopped' && isOtherSiteStandby(facts), selectActionForStoppedSite(facts)],
    [
      server === 'stopped' && isOtherSiteRogue(facts),
      `start the database here, because the witnesses name this site as the primary (${byJob}); then run cfha sites rejoin on ${getOtherHostName(facts)}, which was promoted outside cfha`,
    ],
    [server === 'stopped' && other.answers, `cfha sites rejoin on ${hosts[site]}`],
    [server === 'stopped', selectActionWithoutServers(facts)],
  ];
};

/** Returns what an administrator should do while this site blocks clients because `failover.automatic` is false. */
function describeConfirmationAdvice(facts: Facts): string {
  const there = getOtherHostName(facts);
  return facts.other.answers
    ? `${there} is not the standby of this site, so the port stays closed to clients: run cfha sites rejoin on the site whose data you give up`
    : `bring ${there} back; or switch ${there} off, then run cfha sites confirm-off ${there} here`;
}

/** Returns what an administrator should do next; `nothing` if the pair is healthy. */
function selectNextAction(facts: Facts, { lag, outside, watch }: Measurements): string {
  const { server, other, hosts, site, gate } = facts;
  const there = getOtherHostName(facts);
  const hints: readonly ActionHint[] = [
    ...listStoppedServerHints(facts),
    [
      isRogue(facts) && !other.answers,
      `bring ${there} back, then run cfha sites rejoin here: the database here was promoted outside cfha; if ${there} is lost, run cfha sites failover here`,
    ],
    [
      isRogue(facts),
      `cfha sites rejoin on ${hosts[site]}: its database was promoted outside cfha, and the witnesses name ${there} as the primary`,
    ],
    [
      isOtherSiteRogue(facts),
      `cfha sites rejoin on ${there}: its database was promoted outside cfha, and the witnesses name ${hosts[site]} as the primary`,
    ],
    [
      holdsUnusedEpoch(facts),
      `cfha sites switchover on ${hosts[site]}: it has acquired the last epoch (turn as the primary) without being promoted, so ${there} cannot renew its lease`,
    ],
    [watch === 'stopped', 'the failover service does not run here: systemctl start cfha-global-watch'],
    [isWaitingForConfirmation(facts), describeConfirmationAdvice(facts)],
    [server === 'primary' && !other.answers, `find out why ${there} does not answer, then run cfha sites rejoin there`],
    [
      hasTwoPrimariesWithoutLease(facts),
      'both sites run as primaries: run cfha sites rejoin on the site with the lower epoch (cfha sites status --both), or on the second site if the epochs are equal',
    ],
    [
      isLeaseBlocked(facts),
      `cfha sites switchover on ${there}: it has acquired a later epoch (turn as the primary) without being promoted, so this site cannot renew its lease`,
    ],
    [
      isPortUnreachable(facts, outside),
      'cfha admits clients, but no witness reaches the port: check the other firewalls',
    ],
    [!hasWitnessesForFailover(facts), 'find out why the witnesses do not answer: no failover is possible without them'],
    [isOwnVoterSilent(facts), 'the voter of this site does not answer: systemctl status cfha-global-keeper'],
    [
      server === 'primary' && gate !== 'open',
      'the port of the primary is closed to clients: journalctl -u cfha-global-watch shows why',
    ],
    [server === 'standby' && !other.answers, selectActionWithoutPrimary(facts)],
    [
      server === 'standby' && isOtherSiteStandby(facts),
      `neither site is the primary: run cfha sites failover on the site with the newer WAL (${hosts[site]} or ${there})`,
    ],
    [lag === undefined, 'find out why the standby does not stream: check its log'],
  ];
  return hints.find(([applies]) => applies)?.[1] ?? 'nothing';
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
    `to do   ${status.todo}`,
    ...formatArchiveFindings(status),
  ];
  return `${lines.join('\n')}\n`;
}
