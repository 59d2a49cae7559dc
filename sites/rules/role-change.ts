// Decides whether a site is allowed to rejoin, switch over or fail over. Returns the reason for a refusal.
import { lagLimits } from '../../lib/postgres/lag-limits.ts';
import { findOtherSite } from '../config/site-name.ts';
import { answersAsPrimary, answersAsStandby, passesCheck, refusesCheck, type Facts } from './facts.ts';
import { describeLaterEpoch, isStrandedPrimary } from './serving/stranded.ts';
import { holdsLastEpoch, isRogue } from './step-down.ts';
import { isSiteEligible } from './classification.ts';
import { canFollowOtherSite, isStandbyWithinRegion, needsNewEpoch } from './region.ts';
import { findAgreedEpoch, calculateEpochWaitMs, isEpochSuperseded, isHolderByMajority } from '../lease/majority.ts';
import { describeExcessiveLoss, needsAcceptedLoss } from './loss/bound.ts';
import { warnOfRejoin } from './loss/rejoin-warning.ts';
import { nameOtherCommands, nameOwnCommands } from './advised-commands.ts';

/** `nothing`: the site streams already. `rewind`: the data are kept if a start or a rewind is enough. */
export type RejoinMethod = 'nothing' | 'rewind' | 'clone';
export type RejoinPlan = { readonly refused: string } | { readonly way: RejoinMethod };

type Obstacle = readonly [applies: boolean, reason: string];

function findFirstObstacle(obstacles: readonly Obstacle[]): string | undefined {
  return obstacles.find(([applies]) => applies)?.[1];
}

export function planRejoin(facts: Facts, { clone }: { readonly clone: boolean }): RejoinPlan {
  const { isRewindInterrupted, startsAs } = facts;
  const refused = findFirstObstacle(listRejoinObstacles(facts));
  if (refused !== undefined) return { refused };
  if (isStreamingServer(facts) && !clone) return { way: 'nothing' };
  return { way: clone || isRewindInterrupted === true || startsAs === 'nothing' ? 'clone' : 'rewind' };
}

/**
 * Whether this site is a single server that streams from the other site. False for a region, whose other nodes might
 * not stream.
 */
const isStreamingServer = (facts: Facts): boolean =>
  facts.region === undefined && facts.streams && canFollowOtherSite(facts);

function listRejoinObstacles(facts: Facts): readonly Obstacle[] {
  const { other, server, startsAs, systemId, hosts, site, gate } = facts;
  const there = hosts[findOtherSite(site)];
  if (!other.answers)
    return [
      [
        true,
        `${there} does not answer (${other.because}), so there is no primary to follow: start the database there first`,
      ],
    ];
  const foreign = systemId !== undefined && systemId !== other.systemId;
  return [
    [
      other.inRecovery,
      `${there} is a standby, so there is no primary to follow: run ${nameOtherCommands(facts).status} there`,
    ],
    [
      foreign,
      `this site has the system identifier ${systemId ?? ''}, but ${there} has ${other.systemId}, so the databases are unrelated: if the data here are not needed, move the data directory away, then run ${nameOwnCommands(facts).rejoin} --clone`,
    ],
    [
      server === 'primary' && gate === 'open',
      `this site is the primary, and accepts clients: to exchange the roles, run ${nameOtherCommands(facts).switchover} on ${there}`,
    ],
    [
      server !== 'standby' && startsAs !== 'nothing' && holdsLastEpoch(facts),
      warnOfRejoin(
        `the witnesses name this site as the primary, and ${there} was promoted outside cfha: run ${nameOtherCommands(facts).rejoin} there`,
      ),
    ],
    [
      facts.region !== undefined && !isOtherSiteHolder(facts),
      `no majority of the witnesses names ${there} as the primary site, so this region keeps its data: run ${nameOwnCommands(facts).status}`,
    ],
  ];
}

const isOtherSiteHolder = ({ reports, site }: Facts): boolean =>
  reports !== undefined && isHolderByMajority(reports, findOtherSite(site));

/**
 * Returns the obstacles to a promotion that only a region (a Pacemaker cluster) has. If the region is the primary site
 * already, only Pacemaker promotes its standbys.
 */
const listRegionObstacles = (facts: Facts): readonly Obstacle[] => [
  [
    isStandbyWithinRegion(facts),
    `${facts.hosts[facts.site]} is the primary site, or its cluster does not answer: run cfha status. Within the region, use cfha switchover or cfha failover`,
  ],
  [
    facts.region?.isPaused === true,
    `${facts.hosts[facts.site]} is paused, so Pacemaker would promote no node: run cfha resume`,
  ],
];

/**
 * Returns why `cfha switchover` must not promote this standby; undefined if nothing forbids it. `lag`: the bytes
 * of the primary's WAL that this standby has not received.
 */
export function findSwitchoverObstacle(facts: Facts, lag: bigint | undefined): string | undefined {
  const { other, server, streams, hosts, site, reports } = facts;
  const here = hosts[site];
  const there = hosts[findOtherSite(site)];
  return findFirstObstacle([
    [server === 'primary', `${here} is the primary already`],
    ...listRegionObstacles(facts),
    [
      server !== 'standby' || !streams,
      warnOfRejoin(`${here} is not a streaming standby (${server}): run ${nameOwnCommands(facts).rejoin}`),
    ],
    [
      !answersAsPrimary(other),
      `${there} does not answer as the primary, so a switchover is not possible: run ${nameOwnCommands(facts).status}; if the primary is lost, run ${nameOwnCommands(facts).failover}`,
    ],
    [
      (lag ?? Infinity) > lagLimits.siteSwitchover,
      `${here} is ${lag ?? 'an unknown number of'} bytes behind, and clients would wait until it has caught up: wait until ${nameOwnCommands(facts).status} shows a lag below ${lagLimits.siteSwitchover} bytes`,
    ],
    [reports !== undefined && calculateEpochWaitMs(reports, site) === undefined, tooFewVotersText],
  ]);
}

const tooFewVotersText =
  'too few witnesses answer, or this site’s own voter does not, so this site cannot win the vote for a promotion: the status of the pair shows how many are needed; check systemctl status cfha-global-keeper on this site and on the witnesses';

export type FailoverOptions = {
  /** The end of WAL on this standby; undefined if unknown. */
  readonly received: bigint | undefined;
  readonly acceptLoss: boolean;
  /** True if an administrator has confirmed that the other site is off. */
  readonly isConfirmedOff?: boolean;
};

/** The option of `cfha confirm-off` takes no value. */
const nameAcceptOption = ({ isConfirmedOff }: FailoverOptions): string =>
  isConfirmedOff === true ? '--accept-loss' : '--accept-loss all';

/** Returns why `cfha failover` must not make this site the primary; undefined if nothing forbids that. */
export function findFailoverObstacle(facts: Facts, options: FailoverOptions): string | undefined {
  return findPermanentObstacle(facts, options) ?? findTemporaryObstacle(facts, options);
}

/**
 * Returns an obstacle to a failover that waiting does not remove, such as a primary that still answers; undefined if
 * there is none.
 */
export function findPermanentObstacle(facts: Facts, options: FailoverOptions): string | undefined {
  if (facts.needsConfirmation !== true || facts.other.answers) return findRoleOrWalObstacle(facts, options);
  const there = facts.hosts[findOtherSite(facts.site)];
  if (options.isConfirmedOff !== true)
    return `${there} does not answer, and failover.automatic is false: switch ${there} off, then run cfha confirm-off ${there}`;
  // A primary that has started while the other site was down blocks clients. `cfha confirm-off` is allowed there
  // too, and opens the port.
  return facts.server === 'primary' ? undefined : findRoleOrWalObstacle(facts, options);
}

/**
 * Whether this site is a primary on which `cfha failover` has nothing to do. The command is needed on a primary
 * that was promoted outside cfha, or whose lease the witnesses do not renew. There it asks the witnesses for a new
 * epoch.
 */
const isLegitimatePrimary = (facts: Facts): boolean =>
  facts.server === 'primary' && !isRogue(facts) && !needsNewEpoch(facts) && !isStrandedPrimary(facts);

/** Whether the other site has taken over from this former primary, and answers. */
function isReplacedPrimary(facts: Facts): boolean {
  const { other, reports, site, startsAs, state } = facts;
  const isSuperseded = reports !== undefined && isEpochSuperseded(reports, site, state.epoch);
  return isSuperseded && startsAs === 'primary' && answersAsPrimary(other);
}

function findRoleOrWalObstacle(facts: Facts, { received = 0n, acceptLoss }: FailoverOptions): string | undefined {
  const { other, server, hosts, site, timeline } = facts;
  const here = hosts[site];
  const there = hosts[findOtherSite(site)];
  return findFirstObstacle([
    [
      isReplacedPrimary(facts),
      warnOfRejoin(`${there} has taken over, and answers: run ${nameOwnCommands(facts).rejoin} on ${here}`),
    ],
    [isLegitimatePrimary(facts), `${here} is the primary already`],
    ...listRegionObstacles(facts),
    [
      server !== 'standby' && server !== 'primary' && !isStrandedPrimary(facts),
      `the database of ${here} does not run as a standby (${server}): start it first`,
    ],
    [
      answersAsPrimary(other) && passesCheck(facts),
      `${there} is the primary, and answers: run ${nameOwnCommands(facts).switchover}`,
    ],
    [
      facts.reports === undefined && refusesCheck(other),
      `the database of ${there} fails the check, but runs and may be committing: stop it, then run this command again`,
    ],
    [
      other.answers && timeline === undefined,
      `the timeline of ${here} is unknown, because its database does not answer: run this command again`,
    ],
    buildTimelineObstacle(facts, acceptLoss),
    [
      detectMissingWal(facts, received) === 'surely',
      `${there} has WAL that ${here} lacks: ${describePromotionThere(facts)}`,
    ],
    [
      !acceptLoss && detectMissingWal(facts, received) === 'perhaps',
      `${there} may have WAL that ${here} lacks, on an older timeline: compare both databases. --accept-loss all promotes ${here} without this WAL`,
    ],
  ]);
}

/**
 * Returns the obstacle that applies if the other site is on a later timeline, because that site must be promoted
 * instead. The exception: the other site is a region with only standbys that waits for a rejoin (`needsNewEpoch`). That
 * region cannot take over from this running primary, so `--accept-loss` is allowed to give up the region's timeline.
 */
function buildTimelineObstacle(facts: Facts, acceptLoss: boolean): Obstacle {
  const here = facts.hosts[facts.site];
  const problem = `${facts.hosts[findOtherSite(facts.site)]} is on a later timeline than ${here}`;
  if (!needsNewEpoch(facts)) return [isOtherTimelineLater(facts), `${problem}: ${describePromotionThere(facts)}`];
  return [
    isOtherTimelineLater(facts) && !acceptLoss,
    `${problem}: compare both databases. --accept-loss all keeps ${here} as the primary, without that timeline`,
  ];
}

const describePromotionThere = (facts: Facts): string =>
  facts.isOtherRegion === true
    ? `run ${nameOtherCommands(facts).status} there. To give up that WAL, stop PostgreSQL on all nodes there, then run this command again`
    : `run ${nameOtherCommands(facts).failover} there`;

/**
 * Returns why PostgreSQL's port must stay closed to clients after a promotion; undefined if the port may open. With
 * `failover.automatic: false`, the other site may have started during the promotion, found this site as its standby,
 * and opened its own port.
 */
export function findGateOpeningObstacle({ needsConfirmation, other, hosts, site }: Facts): string | undefined {
  return needsConfirmation === true && answersAsPrimary(other)
    ? `${hosts[findOtherSite(site)]} has started as a primary during the promotion, so the port of this site stays closed to clients: run cfha status on both sites`
    : undefined;
}

/** The results of the additional tests with which `cfha confirm-off` checks that the other site is off. */
export type SignsOfLife = {
  readonly isPostgresPortOpen: boolean;
  readonly isSshPortOpen: boolean;
  /** Whether the other site has reported over ssh that its PostgreSQL is stopped and its port is closed to clients. */
  readonly reportsStopped: boolean;
};

/**
 * Returns why an administrator's confirmation that the other site is off is false or useless; undefined if nothing
 * contradicts it.
 */
export function findConfirmationObstacle(facts: Facts, signs: SignsOfLife): string | undefined {
  const { other, hosts, site, reports, needsConfirmation } = facts;
  const there = hosts[findOtherSite(site)];
  const leaseMs = calculateOtherLeaseMs(facts);
  return findFirstObstacle([
    [
      reports === undefined && needsConfirmation !== true,
      `the pair has no witnesses and fails over automatically, so ${there} could accept clients when it returns: set failover.automatic to false on both sites, or run ${nameOwnCommands(facts).failover}`,
    ],
    [other.answers, `${there} is not off, because its database answers: run ${nameOwnCommands(facts).status}`],
    [
      signs.isPostgresPortOpen,
      `${there} is not off, because its PostgreSQL port accepts connections: switch ${there} off, then run this command again`,
    ],
    [
      (signs.isSshPortOpen || reports?.other !== undefined) && !signs.reportsStopped,
      `${there} runs, and does not report over ssh a stopped database and a closed port: switch ${there} off, then run this command again`,
    ],
    [
      leaseMs > 0,
      `${there} holds the lease for another ${Math.ceil(leaseMs / 1000)} s, so it may accept clients: switch ${there} off, wait for that time, then run this command again`,
    ],
  ]);
}

/**
 * Returns for how many ms the other site's lease still prevents a promotion here. Returns 0 without witnesses, or if
 * too few voters answer.
 */
function calculateOtherLeaseMs({ reports, site }: Facts): number {
  return (reports && calculateEpochWaitMs(reports, site)) ?? 0;
}

/**
 * Returns an obstacle to a failover that may disappear by itself, such as witnesses that do not answer; undefined if
 * there is none.
 */
function findTemporaryObstacle(facts: Facts, options: FailoverOptions): string | undefined {
  const { acceptLoss } = options;
  const { hosts, site, reports } = facts;
  const here = hosts[site];
  const there = hosts[findOtherSite(site)];
  const remedy = answersAsStandby(facts.other)
    ? `Both sites are standbys: compare both databases. ${nameAcceptOption(options)} promotes ${here} anyway`
    : `Start ${there} again; if ${there} is lost permanently, use ${nameAcceptOption(options)}, which gives up the commits that only ${there} has`;
  return findFirstObstacle([
    [reports !== undefined && calculateEpochWaitMs(reports, site) === undefined, tooFewVotersText],
    [!acceptLoss && isStrandedPrimary(facts) && !isRogue(facts), `${describeLaterEpoch(facts)}. ${remedy}`],
    [
      !acceptLoss && !hasStreamedFromLastPrimary(facts),
      `${here} may lack changes: it has not streamed from the last primary, or the witnesses do not agree which site that was. ${remedy}`,
    ],
    [!acceptLoss && needsAcceptedLoss(facts), `${describeExcessiveLoss(facts)}. ${remedy}`],
  ]);
}

/**
 * Whether the other site's PostgreSQL is on a later timeline. A later timeline means that the other site was promoted
 * last, and has the valid data.
 */
function isOtherTimelineLater({ other, timeline }: Facts): boolean {
  return other.answers && timeline !== undefined && other.timeline > timeline;
}

/**
 * Returns whether the other standby has WAL that this site lacks. `surely`: the other site has a higher LSN on the same
 * timeline. `perhaps`: the other site has a higher LSN on another timeline. Otherwise undefined.
 */
function detectMissingWal({ other, timeline }: Facts, received: bigint): 'surely' | 'perhaps' | undefined {
  if (!answersAsStandby(other) || (other.position ?? 0n) <= received) return undefined;
  return other.timeline === timeline ? 'surely' : 'perhaps';
}

/**
 * Whether this site has streamed from the last primary that the witnesses report. Always true in a pair without
 * witnesses.
 */
export function hasStreamedFromLastPrimary(facts: Facts): boolean {
  const agreed = facts.reports === undefined ? undefined : findAgreedEpoch(facts.reports);
  return facts.reports === undefined || (agreed !== undefined && isSiteEligible(facts, agreed));
}
