// Decides which voters must agree before a site renews its lease, and before a site acquires a new epoch. The lease is
// the time-limited right to accept clients. An epoch is one site's numbered turn as the primary. Each site and each
// witness runs a voter. A renewal needs the vote of the other site's voter, or the votes of a majority of the
// witnesses.
// A new epoch needs the votes of the site's own voter and of a majority of the witnesses. With `witnesses.lying: 1`
// (one witness may give false answers), a new epoch needs one more witness.
// So one site's renewal and the other site's new epoch have at least one honest voter in common. That voter refuses the
// new epoch until the renewed lease expires.
// In a region each node has a voter, and "own voter" means that of the requesting node.
// A region votes for the other site's renewal only if all its nodes do.
import type { SiteName } from '../config/site-name.ts';
import type { Facts } from '../rules/facts.ts';
import type { LyingWitnessLimit, VoterAnswer, VoterReport, VoterReports } from './voter.ts';

/** Whether each voter has granted a request: the site's own voter, the other site's, and those of the witnesses. */
export type Votes = { readonly own: boolean; readonly other: boolean; readonly witnesses: readonly boolean[] };

export type VoterAnswers = {
  readonly own: VoterAnswer | undefined;
  readonly other: VoterAnswer | undefined;
  readonly witnesses: readonly (VoterAnswer | undefined)[];
};

export function convertAnswersToVotes({ own, other, witnesses }: VoterAnswers): Votes {
  const isGranted = (answer: VoterAnswer | undefined): boolean => answer?.granted === true;
  return { own: isGranted(own), other: isGranted(other), witnesses: witnesses.map(isGranted) };
}

export function isMajority(votes: number, total: number): boolean {
  return votes > total / 2;
}

const countTrue = (list: readonly boolean[]): number => list.filter(Boolean).length;

export function isRenewalGranted({ other, witnesses }: Votes): boolean {
  return other || isMajority(countTrue(witnesses), witnesses.length);
}

/**
 * Returns the answer of a site, from the answers of its hosts' voters; undefined if none has answered. The site grants
 * a request only if all its voters do. The reason: a node of a region needs only its own voter and the witnesses to
 * take over. So each node's voter must have recorded the other site's lease. The other fields come from the voter with
 * the latest epoch.
 */
export function combineSiteAnswers(answers: readonly (VoterAnswer | undefined)[]): VoterAnswer | undefined {
  const [latest] = answers.filter((answer) => answer !== undefined).toSorted((a, b) => b.epoch - a.epoch);
  return latest && { ...latest, granted: answers.every((answer) => answer?.granted === true) };
}

export function isAcquisitionGranted({ own, witnesses }: Votes, lying: LyingWitnessLimit): boolean {
  return own && countTrue(witnesses) >= countWitnessesNeeded(witnesses.length, lying);
}

/**
 * Returns how many witnesses must grant a new epoch: a majority, and one more if a witness may give false answers
 * (`lying: 1`).
 */
export function countWitnessesNeeded(total: number, lying: LyingWitnessLimit): number {
  return Math.min(total, Math.floor(total / 2) + 1 + lying);
}

/**
 * Returns the default of `witnesses.lying`, the number of tolerated witnesses with false answers: 1 with five or more
 * witnesses, else 0.
 */
export function getDefaultLyingWitnessLimit(total: number): LyingWitnessLimit {
  return total >= 5 ? 1 : 0;
}

/** Whether enough witnesses answer for a site to acquire a new epoch, and so to take over. */
export function hasEnoughWitnessAnswers({ witnesses, lying }: VoterReports): boolean {
  return witnesses.filter(Boolean).length >= countWitnessesNeeded(witnesses.length, lying);
}

/** A voter's report is ignored if its epoch exceeds the result of `findConfirmedEpoch` by more than this number. */
const maxEpochGap = 1000;

/**
 * Returns the highest epoch that is known to have existed. A report far above this epoch is ignored as false. An epoch
 * has existed if this site was primary or streaming standby in it. The same is true if a majority of the witnesses
 * reports that epoch or a later one.
 */
function findConfirmedEpoch(
  { witnesses }: Pick<VoterReports, 'witnesses'>,
  { epoch, followed }: Facts['state'],
): number {
  const known = witnesses.flatMap((report) => report?.epoch ?? []).toSorted((a, b) => b - a);
  return Math.max(epoch, followed, known[Math.floor(witnesses.length / 2)] ?? 0);
}

/** Removes reports with an implausibly high epoch. The voter of such a report counts as unreachable. */
export function removeImplausibleReports(reports: VoterReports, state: Facts['state']): VoterReports {
  const highest = findConfirmedEpoch(reports, state) + maxEpochGap;
  const plausible = (report: VoterReport | undefined): VoterReport | undefined =>
    report !== undefined && report.epoch <= highest ? report : undefined;
  const { own, other, witnesses, lying } = reports;
  return { own: plausible(own), other: plausible(other), witnesses: witnesses.map(plausible), lying };
}

/**
 * Returns the number of the next epoch: one more than the highest plausible epoch that a voter or this site has
 * recorded.
 */
export function calculateNextEpoch({ reports, state }: Pick<Facts, 'reports' | 'state'>): number {
  if (reports === undefined) return 1 + Math.max(state.epoch, state.requested);
  const { own, other, witnesses } = removeImplausibleReports(reports, state);
  const known = [own, other, ...witnesses].map((report) => report?.epoch ?? 0);
  const requested = state.requested <= findConfirmedEpoch(reports, state) + maxEpochGap ? state.requested : 0;
  return 1 + Math.max(state.epoch, requested, ...known);
}

/** Returns after how many ms enough voters would grant this site a new epoch; undefined if too few voters answer. */
export function calculateEpochWaitMs({ own, witnesses, lying }: VoterReports, site: SiteName): number | undefined {
  const waits = witnesses
    .flatMap((report) => (report === undefined ? [] : [getOtherSiteLeaseMs(report, site)]))
    .toSorted((a, b) => a - b);
  const last = waits[countWitnessesNeeded(witnesses.length, lying) - 1];
  return own === undefined || last === undefined ? undefined : Math.max(getOtherSiteLeaseMs(own, site), last);
}

/** Returns for how many ms the other site's lease still runs at this voter; 0 if `site` is the holder. */
function getOtherSiteLeaseMs({ holder, waitMs }: VoterReport, site: SiteName): number {
  return holder === site ? 0 : waitMs;
}

/** Whether this site holds the epoch (the turn as the primary) according to its own voter and enough witnesses. */
export function isEpochGranted({ own, witnesses, lying }: VoterReports, site: SiteName, epoch: number): boolean {
  const isGranted = (report: VoterReport | undefined): boolean => report?.holder === site && report.epoch === epoch;
  return isAcquisitionGranted({ own: isGranted(own), other: false, witnesses: witnesses.map(isGranted) }, lying);
}

/**
 * Whether the other site is the primary now: a majority of the witnesses reports that the other site holds and has
 * renewed a later epoch.
 */
export function isEpochSuperseded({ witnesses }: VoterReports, site: SiteName, epoch: number): boolean {
  const later = witnesses.filter(
    (report) => report?.renewed === true && report.epoch > epoch && report.holder !== site,
  );
  return isMajority(later.length, witnesses.length);
}

/**
 * Whether a majority of the witnesses has granted `site` an epoch above `after`. The witnesses may report different
 * epochs.
 */
export function isHolderByMajority({ witnesses }: VoterReports, site: SiteName, after = 0): boolean {
  const granted = witnesses.filter((report) => report?.holder === site && report.epoch > after);
  return isMajority(granted.length, witnesses.length);
}

/**
 * Returns the last epoch whose lease `site` has renewed, according to its own voter or a majority of the witnesses; 0
 * if there is none. A renewal proves that the epoch was granted and can no longer be cancelled.
 */
export function findRenewedEpoch({ own, witnesses }: VoterReports, site: SiteName): number {
  const renewed = (report: VoterReport | undefined): number =>
    report?.holder === site && report.renewed ? report.epoch : 0;
  const epochs = witnesses.map(renewed);
  const agreed = epochs.find((epoch) => isMajority(epochs.filter((one) => one === epoch).length, epochs.length));
  return Math.max(renewed(own), agreed ?? 0);
}

const allowsRenewal = (report: VoterReport, site: SiteName, epoch: number): boolean =>
  report.epoch < epoch || (report.epoch === epoch && report.holder === site);

/** Whether this site can no longer renew its lease, because the voters have granted a later epoch to the other site. */
export function isRenewalBlocked({ other, witnesses }: VoterReports, site: SiteName, epoch: number): boolean {
  const allows = (report: VoterReport | undefined): boolean =>
    report === undefined || allowsRenewal(report, site, epoch);
  return !allows(other) && !isMajority(witnesses.filter(allows).length, witnesses.length);
}

/**
 * Whether the voters that answer would grant this site a new epoch, but no renewal of `epoch`. Unlike
 * `isRenewalBlocked`, this does not count on a silent voter, whose host may be lost for good.
 */
export function isRenewalRefused(reports: VoterReports, site: SiteName, epoch: number): boolean {
  const allows = (report: VoterReport | undefined): boolean =>
    report !== undefined && allowsRenewal(report, site, epoch);
  const votes = { own: false, other: allows(reports.other), witnesses: reports.witnesses.map(allows) };
  return hasEnoughWitnessAnswers(reports) && !isRenewalGranted(votes);
}

/**
 * Whether the lease of `holder` is still valid, according to the opposite site's voter or a majority of the witnesses.
 * `reporter`: the site that has collected the reports.
 */
export function isLeaseRunning(reports: VoterReports, holder: SiteName, reporter: SiteName): boolean {
  const runs = (report: VoterReport | undefined): boolean => report?.holder === holder && report.waitMs > 0;
  const other = holder === reporter ? reports.other : reports.own;
  return isRenewalGranted({ own: false, other: runs(other), witnesses: reports.witnesses.map(runs) });
}

/**
 * Returns the last epoch and its primary site (`holder`), as a majority of the witnesses reports them; undefined if
 * there is no such majority.
 */
export function findAgreedEpoch({
  witnesses,
}: VoterReports): { epoch: number; holder: SiteName | undefined } | undefined {
  return witnesses.find(
    (report) =>
      report !== undefined &&
      isMajority(
        witnesses.filter((one) => one?.epoch === report.epoch && one.holder === report.holder).length,
        witnesses.length,
      ),
  );
}

/**
 * Returns the duration of a lease, in ms. During this time the voters grant no epoch to the other site. The holder uses
 * only three quarters of the duration (`calculateHolderLeaseMs`), because the holder's clock may run slower than the
 * voters' clocks.
 */
export function calculateLeaseMs({ interval, failures }: { interval: number; failures: number }): number {
  return Math.min(30_000, Math.max(3000, interval * failures * 1000));
}

/**
 * Returns how long a site waits for a voter's answer, in ms. A request takes three round trips: the connection, the
 * nonce and the vote.
 */
export function calculateRequestTimeoutMs(leaseMs: number): number {
  return Math.min(1500, leaseMs / 3);
}

/**
 * Returns for how long a voter accepts the request that follows its nonce, in ms. Voters of all releases agree on this
 * time.
 */
export const calculateNonceLifetimeMs = (leaseMs: number): number => Math.min(1000, leaseMs / 6);

/**
 * Whether a request arrives so late that the voter must refuse it. `sinceMs`: time since the voter sent its nonce. A
 * delayed `release` request could otherwise end a lease that the site has renewed meanwhile.
 */
export function isStaleRequest(sinceMs: number, leaseMs: number): boolean {
  return sinceMs > calculateNonceLifetimeMs(leaseMs);
}

/**
 * Returns the maximum time from when a site starts a request until a voter accepts it, in ms. The time has a margin of
 * 20 %.
 */
export function calculateRequestLifetimeMs(leaseMs: number): number {
  return (calculateRequestTimeoutMs(leaseMs) + calculateNonceLifetimeMs(leaseMs)) * 1.2;
}

/**
 * Returns for how many ms the primary keeps its port open to clients after a renewal. That is three quarters of the
 * lease, as a margin for clock drift.
 */
export function calculateHolderLeaseMs(leaseMs: number): number {
  return leaseMs * 0.75;
}
