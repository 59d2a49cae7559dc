// Acquires, renews and releases this site's lease: the time-limited right to accept clients. Each acquisition starts a
// new epoch, a numbered turn as the primary. Each site and each witness runs a voter, which grants or refuses the
// lease. A request goes to all voters in parallel.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { askVoter } from './voter-client.ts';
import { deriveVoterKey, parseWitnessAddress } from './voter-keys.ts';
import type { LeaseRequest, LyingWitnessLimit, VoterAnswer, VoterReports } from './voter.ts';
import { isRegion, listHostAddresses } from '../config/site-hosts.ts';
import { findOwnHost, getOtherSiteSpec, listPeerNodes, type Site } from '../config/site.ts';
import {
  combineSiteAnswers,
  convertAnswersToVotes,
  type VoterAnswers,
  getDefaultLyingWitnessLimit,
  calculateHolderLeaseMs,
  isAcquisitionGranted,
  isRenewalGranted,
  calculateLeaseMs,
  calculateRequestLifetimeMs,
  calculateRequestTimeoutMs,
  type Votes,
} from './majority.ts';

type LeaseOperation = Pick<LeaseRequest, 'operation' | 'epoch'> & Partial<Pick<LeaseRequest, 'attempt' | 'site'>>;

/**
 * Returns the answers as soon as `enough` returns true for them, or when all have arrived. An answer that has not
 * arrived is undefined.
 */
export function waitForEnoughAnswers<T>(
  requests: readonly Promise<T>[],
  enough: (answers: readonly (T | undefined)[]) => boolean,
): Promise<readonly (T | undefined)[]> {
  const answers: (T | undefined)[] = requests.map(() => undefined);
  return new Promise((resolve, reject) => {
    requests.forEach((one, index) => {
      one.then((answer) => {
        answers[index] = answer;
        if (enough(answers)) resolve([...answers]);
      }, reject);
    });
    Promise.all(requests).then(resolve, reject);
  });
}

/**
 * Groups the answers, which must have this order: this host's voter, the other site's voters, the witnesses, this
 * region's other nodes. `others` and `witnesses` are the sizes of the two middle groups.
 */
function groupByVoter(
  [own, ...answers]: readonly (VoterAnswer | undefined)[],
  { others, witnesses }: { others: number; witnesses: number },
): VoterAnswers {
  return {
    own,
    other: combineSiteAnswers(answers.slice(0, others)),
    witnesses: answers.slice(others, others + witnesses),
  };
}

/**
 * The last logged problem of each voter, by host. The same problem is logged again only after the voter has answered.
 */
const loggedProblems = new Map<string, string>();

async function askVoterAndLogProblem(
  site: Site,
  { host, port }: { host: string; port: number },
  request: LeaseRequest,
): Promise<VoterAnswer | undefined> {
  const key = deriveVoterKey(site.secret ?? '', host);
  if (key === undefined)
    throw new OperationalError(
      `witnesses.secret.file contains the secret of the witness ${parseWitnessAddress(site.secret ?? '') ?? ''}: a site needs the secret that both sites share`,
    );
  const onProblem = (problem: string): void => {
    if (loggedProblems.get(host) === problem) return;
    loggedProblems.set(host, problem);
    site.log(['ERROR', `${host} ${problem}`]);
  };
  const answer = await askVoter({ host, port, key, onProblem }, request, calculateRequestTimeoutMs(request.leaseMs));
  if (answer !== undefined) loggedProblems.delete(host);
  return answer;
}

/**
 * Sends a request to all voters. Stops waiting when `enough` returns true for the votes so far. Returns undefined if
 * the pair has no witnesses.
 */
async function askVoters(
  site: Site,
  operation: LeaseOperation,
  enough = (_: Votes) => false,
): Promise<VoterAnswers | undefined> {
  const { witnesses } = site.spec;
  if (witnesses === undefined || site.secret === undefined) return undefined;
  const leaseMs = calculateLeaseMs(site.spec.failover);
  const request: LeaseRequest = { site: site.site, leaseMs, attempt: '', ...operation };
  const ask = (host: string) => askVoterAndLogProblem(site, { host, port: witnesses.port }, request);
  const others = listHostAddresses(getOtherSiteSpec(site));
  // The votes of this region's other nodes do not count. Those voters only record the epoch. So a node that Pacemaker
  // promotes later within the region can continue in the same epoch.
  const peers = operation.operation === 'renew' ? listPeerNodes(site).map(({ address }) => address) : [];
  const hosts = [findOwnHost(site).address, ...others, ...witnesses.hosts, ...peers];
  const group = (answers: readonly (VoterAnswer | undefined)[]) =>
    groupByVoter(answers, { others: others.length, witnesses: witnesses.hosts.length });
  return group(await waitForEnoughAnswers(hosts.map(ask), (answers) => enough(convertAnswersToVotes(group(answers)))));
}

/**
 * Asks all voters which site they last granted the lease, and changes nothing. Returns undefined if the pair has no
 * witnesses.
 */
export async function fetchVoterReports(site: Site): Promise<VoterReports | undefined> {
  const answers = await askVoters(site, { operation: 'read', epoch: 0 });
  return answers && { ...answers, lying: selectLyingWitnessLimit(site) };
}

function selectLyingWitnessLimit({ spec: { witnesses } }: Site): LyingWitnessLimit {
  return witnesses?.lying ?? getDefaultLyingWitnessLimit(witnesses?.hosts.length ?? 0);
}

/**
 * Renews the lease. Returns the time until which this site may accept clients (monotonic clock, ms); undefined if the
 * voters refuse.
 */
export async function renewLease(site: Site, epoch: number): Promise<number | undefined> {
  const askedMs = monotonicMs();
  const answers = await askVoters(site, { operation: 'renew', epoch }, isRenewalGranted);
  if (answers === undefined || !isRenewalGranted(convertAnswersToVotes(answers))) return undefined;
  return askedMs + calculateHolderLeaseMs(calculateLeaseMs(site.spec.failover));
}

/**
 * Requests a new epoch (a turn as the primary) for this site. Returns whether enough voters have granted the epoch. If
 * too few voters have granted the epoch, cancels their grants.
 */
export async function acquireLease(site: Site, epoch: number): Promise<boolean> {
  const attempt = randomBytes(8).toString('hex');
  const enough = (votes: Votes): boolean => isAcquisitionGranted(votes, selectLyingWitnessLimit(site));
  const answers = await askVoters(site, { operation: 'acquire', epoch, attempt }, enough);
  if (answers === undefined || enough(convertAnswersToVotes(answers))) return true;
  const cancellations = await askVoters(site, { operation: 'cancel', epoch, attempt });
  // The next look would continue with an epoch that this site's voter still reports. So no cancellation may reach that
  // voter afterwards.
  if (cancellations?.own === undefined) await sleep(calculateRequestLifetimeMs(calculateLeaseMs(site.spec.failover)));
  return false;
}

export type PortProbeCount = { readonly reached: number; readonly tried: number };

/** Returns how many witnesses can connect to the PostgreSQL port of a site; undefined if no witness answers. */
export async function probeFromWitnesses(site: Site, probed = site.site): Promise<PortProbeCount | undefined> {
  const answers = await askVoters(site, { operation: 'probe', epoch: 0, site: probed });
  const tried = answers?.witnesses.filter((answer) => answer !== undefined) ?? [];
  return tried.length === 0
    ? undefined
    : { reached: tried.filter(({ granted }) => granted).length, tried: tried.length };
}

/**
 * Releases the lease of a site that has closed its port to clients. The other site can then become the primary without
 * waiting for the lease to expire.
 */
export async function releaseLease(site: Site, epoch: number): Promise<void> {
  const askedMs = monotonicMs();
  const answers = await askVoters(site, { operation: 'release', epoch });
  if (answers === undefined) return;
  // If the other site is a region, `answers.other` combines the answers of its nodes, and exists as soon as one node
  // has answered. Only `granted` proves that all its nodes have answered.
  const hasOtherAnswered = isRegion(getOtherSiteSpec(site)) ? answers.other?.granted : answers.other;
  if ([answers.own, hasOtherAnswered, ...answers.witnesses].every(Boolean)) return;
  // A voter that has not answered might still process the release, and thus end a lease that this site has renewed in
  // the meantime. So this site waits until the release request is too old for any voter to accept.
  await sleep(askedMs + calculateRequestLifetimeMs(calculateLeaseMs(site.spec.failover)) - monotonicMs());
}
