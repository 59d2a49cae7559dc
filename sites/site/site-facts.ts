// Collects the facts for a site's decisions: the state of PostgreSQL on both sites, and whether the gate (a packet
// filter) admits clients. The facts also include the voters' reports on which site may be the primary.
import { probePort } from '../../lib/host/network/port-probe.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { exists, isMissing, readText } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import { serverStatusSql, readServerStatus, type ServerStatus } from '../../lib/postgres/server/queries.ts';
import { query, type QueryResult, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { readPassfilePrivacy } from '../config/passfile.ts';
import { findOtherSite } from '../config/site-name.ts';
import { maintainGate, readGateState } from '../gate/gate.ts';
import { calculateLoginTimeoutMs, calculateQueryTimeoutMs } from '../lease/timing.ts';
import { lookAtOwnCondition } from '../repair/own-condition.ts';
import { hasOtherPrimaryNoLease } from '../rules/serving/other-site.ts';
import { buildLocalConnectionTarget, readLivePidFile } from './local-server.ts';
import { fetchVoterReports, probeFromWitnesses, waitForEnoughAnswers } from '../lease/lease.ts';
import {
  answersAsPrimary,
  type Facts,
  type GateStatus,
  type OtherServer,
  type ReceiverMessage,
  type ServerState,
} from '../rules/facts.ts';
import { selectRepresentativeAnswer } from '../rules/region.ts';
import { addSignOfStream, findFlushedLsn, isStreamingFrom, type ReceiverState } from '../rules/streaming.ts';
import { lookAtRegion } from '../region/cluster.ts';
import { calculateLeaseMs, calculateRequestTimeoutMs, removeImplausibleReports } from '../lease/majority.ts';
import { isRegion, listHostAddresses, listHostNames, listSiteHosts, type SiteHost } from '../config/site-hosts.ts';
import { findOwnHost, getOtherSiteSpec, type Site } from '../config/site.ts';
import { readState } from './saved-state.ts';
import { selectHealthCheckTls } from '../config/tls.ts';
import { checkForLostSocket } from '../../lib/postgres/client/lost-socket.ts';
import { isKeptOut, type SessionFailure } from '../../lib/postgres/client/failure.ts';
import { cronFile } from '../rules/host-files.ts';
import { calculateLossLimit, concludeFromEvidence, updateEvidence, type Observation } from '../rules/loss/bound.ts';
import { readReceiverMessage, receiverMessageSql } from './receiver.ts';
import { calculateElapsedMs, readEvidence, readMoment, saveEvidence, type SavedEvidence } from './saved-evidence.ts';

type OwnServerState = { readonly server: ServerState; readonly says?: ServerStatus; readonly receiver?: ReceiverState };

/**
 * Returns the state of this site's PostgreSQL, from postmaster.pid and a query. `says` is the query's result, if there
 * is one.
 */
export async function lookAtOwnServer(site: Site): Promise<OwnServerState> {
  const file = readLivePidFile(site);
  if (file === undefined) return { server: 'stopped' };
  const target = buildLocalConnectionTarget(site, file);
  if (target === undefined || file.status === 'starting' || file.status === 'stopping') return { server: 'starting' };
  const answer = await queryServerStatus(target, receiverMessageSql);
  if (!('says' in answer))
    return { server: classifyConnectionFailure(await checkForLostSocket(answer, target, file), site) };
  const { says, message } = answer;
  if (!says.inRecovery) return { server: 'primary', says };
  return { server: 'standby', says, receiver: { ...says, end: findStandbyWalEnd(says), message } };
}

/**
 * A server that refuses this session may still serve its clients, so a primary keeps its role. A standby is of no use
 * without its LSN.
 */
function classifyConnectionFailure(failure: SessionFailure, { spec, user }: Site): ServerState {
  if (!isKeptOut(failure)) return failure.kind === 'starting' ? 'starting' : 'hung';
  if (asServiceUser(user, () => isMissing(`${spec.postgres.data}/standby.signal`))) return 'primary';
  return failure.kind === 'full' ? 'standby' : 'hung';
}

type StatusAnswer = { says: ServerStatus; message: ReceiverMessage | undefined } | SessionFailure;

async function queryServerStatus(target: ConnectionTarget, standbySql?: string): Promise<StatusAnswer> {
  const results = await query(target, (rows) => {
    if (rows.length === 0) return serverStatusSql;
    return rows.length === 1 && rows[0]?.[0]?.['in_recovery'] === true ? standbySql : undefined;
  });
  try {
    return parseStatusResults(results);
  } catch (error) {
    if (error instanceof OperationalError) return { kind: 'failed', message: error.message };
    throw error;
  }
}

function parseStatusResults([status, receiver = { rows: [] }]: readonly QueryResult[]): StatusAnswer {
  if (status === undefined) return { kind: 'failed', message: 'no answer' };
  if ('failure' in status) return status.failure;
  if ('failure' in receiver) return receiver.failure;
  return { says: readServerStatus(status.rows[0]), message: readReceiverMessage(receiver.rows[0]) };
}

/**
 * Returns the end of a standby's WAL: the received or the replayed LSN, whichever is higher. While the standby does not
 * stream, the received LSN can be lower than the replayed LSN.
 */
export function findStandbyWalEnd({
  received,
  replayed,
}: Pick<ServerStatus, 'received' | 'replayed'>): bigint | undefined {
  if (received === undefined || replayed === undefined) return received ?? replayed;
  return received > replayed ? received : replayed;
}

/**
 * Connects to PostgreSQL on a host of the pair as `database.user`. Returns that instance's status, or why the check
 * failed. That role may not read the WAL receiver's timeline, so a standby's timeline can be outdated until its next
 * restartpoint.
 */
export function queryHostServer(site: Site, host: SiteHost, onAnswer?: () => void): Promise<StatusAnswer> {
  return queryServerStatus({ ...buildHostTarget(site, host), ...(onAnswer && { onAnswer }) });
}

export function buildHostTarget(site: Site, { address: host, host: name }: SiteHost): ConnectionTarget {
  const { database, postgres } = site.spec;
  const passwords = asServiceUser(site.user, () => readText(database.passfile)) ?? '';
  const wanted = { port: String(postgres.port), database: database.name, user: database.user };
  const password = findPassword(passwords, { host, ...wanted }) ?? findPassword(passwords, { host: name, ...wanted });
  return {
    host,
    port: postgres.port,
    user: database.user,
    database: database.name,
    password,
    passwords: database.password_auth,
    ...selectHealthCheckTls(site.spec, site.user),
    as: { uid: 0, gid: 0 },
    timeoutMs: calculateQueryTimeoutMs(site.spec),
    firstByteMs: calculateQueryTimeoutMs(site.spec),
    connectMs: calculateLoginTimeoutMs(site.spec),
  };
}

async function lookAtHostServer(site: Site, host: SiteHost): Promise<OtherServer> {
  let isAlive = false;
  const answer = await queryHostServer(site, host, () => (isAlive = true));
  if (!('says' in answer)) return { answers: false, because: answer.message, isAlive };
  const { inRecovery, timeline, systemIdentifier: systemId, written, lastingLogicalSlots } = answer.says;
  const position = written ?? findStandbyWalEnd(answer.says);
  return { answers: true, inRecovery, timeline, systemId, position, logicalSlots: lastingLogicalSlots };
}

/**
 * Checks all hosts of the other site. Returns the host that represents the site, with its answer: see
 * `selectRepresentativeAnswer`.
 */
export async function lookAtOtherHosts(site: Site): Promise<{ host: SiteHost; server: OtherServer }> {
  const hosts = listSiteHosts(getOtherSiteSpec(site));
  const checks = hosts.map((host) => lookAtHostServer(site, host));
  const answers = await waitForEnoughAnswers(checks, (all) =>
    all.some((one) => one?.answers === true && !one.inRecovery),
  );
  const server = selectRepresentativeAnswer(answers);
  return { host: hosts[answers.indexOf(server)] ?? getOtherSiteSpec(site), server };
}

/** Returns the role and WAL position of the other site's PostgreSQL, or why the check failed. */
export async function lookAtOtherServer(site: Site): Promise<OtherServer> {
  return (await lookAtOtherHosts(site)).server;
}

/**
 * Returns the facts that only a node of a region has. The CIB is not read while this node accepts clients, so that a
 * slow Pacemaker cannot delay the renewal of the lease. Before a takeover, each node waits for one more failed check
 * than the node before it in global.yaml. The nodes therefore do not try to take over at the same time.
 */
async function lookAtOwnRegion(site: Site, gate: Promise<GateStatus>): Promise<Partial<Facts>> {
  const { nodes } = site.spec[site.site];
  if (nodes === undefined) return {};
  const own = findOwnHost(site);
  const unread = { node: own.host, role: undefined, isPromoted: false };
  const region = (await gate) === 'open' ? unread : await lookAtRegion(site, calculateQueryTimeoutMs(site.spec) * 2);
  return {
    region: { ...region, isFirstNode: own === nodes[0] },
    limit: site.spec.failover.failures + nodes.indexOf(own),
  };
}

/** Collects all facts for one decision of this site. Changes nothing. */
export async function lookAtSite(site: Site): Promise<Facts> {
  return (await lookWithEvidence(site, () => readGateState(site.exec, site.spec.postgres.port))).facts;
}

/**
 * Collects the facts for a program that holds the site's lock. Also restores the gate, and saves the evidence for the
 * next look.
 */
export async function lookAtLockedSite(site: Site): Promise<Facts> {
  const { facts, ...evidence } = await lookWithEvidence(site, () => maintainGate(site));
  saveEvidence(evidence);
  return facts;
}

type GateReader = () => Promise<GateStatus>;

/** Returns the seconds between two checks. cron runs its job once a minute, whatever global.yaml says. */
const readCheckInterval = ({ spec }: Site): number => (exists(cronFile) ? 60 : spec.failover.interval);

function selectPrimarySlots(
  { server, other }: Pick<Facts, 'server' | 'other'>,
  saved: SavedEvidence,
): SavedEvidence['primarySlots'] {
  if (server === 'primary') return undefined;
  return answersAsPrimary(other) ? other.logicalSlots : saved.primarySlots;
}

async function lookWithEvidence(site: Site, readGate: GateReader): Promise<SavedEvidence & { readonly facts: Facts }> {
  const { failover } = site.spec;
  const saved = readEvidence();
  const began = readMoment();
  const seen = await observeSite(site, readGate);
  const at = readMoment();
  const times = { elapsedMs: calculateElapsedMs(saved.at, at), lookMs: calculateElapsedMs(began, at) };
  const evidence = updateEvidence(saved.evidence, { ...seen, ...times, leaseMs: calculateLeaseMs(failover) });
  const lossLimit = calculateLossLimit({ ...failover, interval: readCheckInterval(site), failures: seen.facts.limit });
  return {
    at,
    evidence,
    primarySlots: selectPrimarySlots(seen.facts, saved),
    facts: { ...seen.facts, ...concludeFromEvidence(evidence, calculateLeaseMs(failover)), lossLimit },
  };
}

/**
 * A standby is asked again if it seems to lag: the primary may have answered later, with WAL that has arrived by now.
 */
async function lookAtBothServers(site: Site): Promise<readonly [OwnServerState, OtherServer]> {
  const [local, other] = await Promise.all([lookAtOwnServer(site), lookAtOtherServer(site)]);
  const { end = Infinity } = local.receiver ?? {};
  return [other.answers && (other.position ?? 0n) > end ? await lookAtOwnServer(site) : local, other];
}

async function observeSite(
  site: Site,
  readGate: GateReader,
): Promise<Pick<Observation, 'facts' | 'ownEnd' | 'message'>> {
  const { spec } = site;
  const state = readState();
  const gateState = readGate();
  const [[local, other], reports, gate, ofRegion] = await Promise.all([
    lookAtBothServers(site),
    fetchVoterReports(site),
    gateState,
    lookAtOwnRegion(site, gateState),
  ]);
  const { end: ownEnd, message } = local.receiver ?? {};
  const { timeline, systemIdentifier: systemId, senders = [], summarizer } = local.says ?? {};
  const timing = { interval: readCheckInterval(site), failures: state.failures };
  const facts = {
    site: site.site,
    hosts: { first: spec.first.host, second: spec.second.host },
    server: local.server,
    timeline,
    systemId,
    streams: isStreamingFrom(local.receiver, other),
    sendsWal: findFlushedLsn(senders, listHostNames(getOtherSiteSpec(site))) !== undefined,
    startsAs: asServiceUser(site.user, () => findStartRole(spec.postgres.data)),
    other: reports === undefined ? addSignOfStream(other, message, timing) : other,
    state,
    reports: reports && removeImplausibleReports(reports, state),
    gate,
    limit: spec.failover.failures,
    needsConfirmation: spec.failover.automatic === false,
    passfile: readPassfilePrivacy(spec.database.passfile, site.user),
    isOtherRegion: isRegion(getOtherSiteSpec(site)),
    walEnd: ownEnd,
    summarizer,
    ...(await lookAtOwnCondition(site, local.server)),
    ...ofRegion,
  };
  const isOtherShut = hasOtherPrimaryNoLease(facts) && !(await mayOtherSiteLackGate(site));
  return { facts: { ...facts, isOtherShut }, ownEnd, message };
}

/**
 * After `cfha sites remove`, or with a file without witnesses, a primary serves without a lease. Its host then runs no
 * voter.
 */
async function mayOtherSiteLackGate(site: Site): Promise<boolean> {
  const { witnesses, failover } = site.spec;
  if (witnesses === undefined) return true;
  const timeoutMs = calculateRequestTimeoutMs(calculateLeaseMs(failover));
  const voters = listHostAddresses(getOtherSiteSpec(site)).map((host) =>
    probePort({ host, port: witnesses.port }, timeoutMs),
  );
  const [outside, ...answers] = await Promise.all([probeFromWitnesses(site, findOtherSite(site.site)), ...voters]);
  return outside?.reached !== 0 || answers.includes('refused');
}

/**
 * Collects the facts for an administrator's command, and collects them again if a voter or the other site has not
 * answered. The timeouts are as short as those of `cfha sites watch`. On a busy host, a program that has just started
 * can exceed them, and would then report healthy hosts as unreachable.
 */
export async function lookAtSiteForCommand(site: Site): Promise<Facts> {
  const facts = await lookAtSite(site);
  const voters = facts.reports === undefined ? [] : [facts.reports.own, ...facts.reports.witnesses];
  return facts.other.answers && voters.every(Boolean) ? facts : lookAtSite(site);
}

export function findStartRole(data: string): Facts['startsAs'] {
  if (!exists(`${data}/PG_VERSION`)) return 'nothing';
  return exists(`${data}/standby.signal`) || exists(`${data}/recovery.signal`) ? 'standby' : 'primary';
}
