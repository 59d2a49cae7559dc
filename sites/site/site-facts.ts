// Collects the facts for a site's decisions: the state of PostgreSQL on both sites, and whether the gate (a packet filter) admits clients.
// The facts also include the voters' reports on which site may be the primary.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { exists, isMissing, readText } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import { serverStatusSql, readServerStatus, type ServerStatus } from '../../lib/postgres/server/queries.ts';
import { query, type QueryResult, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { readPassfilePrivacy } from '../config/passfile.ts';
import { readGateState } from '../gate/gate.ts';
import { buildLocalConnectionTarget, calculateQueryTimeoutMs, readLivePidFile } from './local-server.ts';
import { fetchVoterReports, waitForEnoughAnswers } from '../lease/lease.ts';
import type { Facts, GateStatus, OtherServer, ServerState } from '../rules/facts.ts';
import { selectRepresentativeAnswer } from '../rules/region.ts';
import { isStreamingFrom } from '../rules/streaming.ts';
import { lookAtRegion } from '../region/cluster.ts';
import { removeImplausibleReports } from '../lease/majority.ts';
import { isRegion, listSiteHosts, type SiteHost } from '../config/site-hosts.ts';
import { findOwnHost, getOtherSiteSpec, type Site } from '../config/site.ts';
import { readState } from './saved-state.ts';
import { selectHealthCheckTls } from '../config/tls.ts';
import { checkForLostSocket } from '../../lib/postgres/client/lost-socket.ts';
import { isKeptOut, type SessionFailure } from '../../lib/postgres/client/failure.ts';

type OwnServerState = { readonly server: ServerState; readonly says?: ServerStatus };

/** Returns the state of this site's PostgreSQL, from postmaster.pid and a query. `says` is the query's result, if there is one. */
export async function lookAtOwnServer(site: Site): Promise<OwnServerState> {
  const file = readLivePidFile(site);
  if (file === undefined) return { server: 'stopped' };
  const target = buildLocalConnectionTarget(site, file);
  if (target === undefined || file.status === 'starting' || file.status === 'stopping') return { server: 'starting' };
  const answer = await queryServerStatus(target);
  if ('says' in answer) return { server: answer.says.inRecovery ? 'standby' : 'primary', says: answer.says };
  return { server: classifyConnectionFailure(await checkForLostSocket(answer, target, file), site) };
}

/** A server that refuses this session may still serve its clients, so a primary keeps its role. A standby is of no use without its LSN. */
function classifyConnectionFailure(failure: SessionFailure, { spec, user }: Site): ServerState {
  if (!isKeptOut(failure)) return failure.kind === 'starting' ? 'starting' : 'hung';
  if (asServiceUser(user, () => isMissing(`${spec.postgres.data}/standby.signal`))) return 'primary';
  return failure.kind === 'full' ? 'standby' : 'hung';
}

type StatusAnswer = { says: ServerStatus } | SessionFailure;

async function queryServerStatus(target: ConnectionTarget): Promise<StatusAnswer> {
  const [answer] = await query(target, (rows) => (rows.length === 0 ? serverStatusSql : undefined));
  try {
    return parseStatusResult(answer);
  } catch (error) {
    if (error instanceof OperationalError) return { kind: 'failed', message: error.message };
    throw error;
  }
}

function parseStatusResult(answer: QueryResult | undefined): StatusAnswer {
  if (answer === undefined) return { kind: 'failed', message: 'no answer' };
  return 'rows' in answer ? { says: readServerStatus(answer.rows[0]) } : answer.failure;
}

/**
 * Returns the end of a standby's WAL: the received or the replayed LSN, whichever is higher. While the standby does not stream, the
 * received LSN can be lower than the replayed LSN.
 */
export function findStandbyWalEnd({
  received,
  replayed,
}: Pick<ServerStatus, 'received' | 'replayed'>): bigint | undefined {
  if (received === undefined || replayed === undefined) return received ?? replayed;
  return received > replayed ? received : replayed;
}

/**
 * Connects to PostgreSQL on a host of the pair as `database.user`. Returns that instance's status, or why the check failed. That role may
 * not read the WAL receiver's timeline, so a standby's timeline can be outdated until its next restartpoint.
 */
export function queryHostServer(site: Site, { address: host, host: name }: SiteHost): Promise<StatusAnswer> {
  const { database, postgres } = site.spec;
  const passwords = asServiceUser(site.user, () => readText(database.passfile)) ?? '';
  const wanted = { port: String(postgres.port), database: database.name, user: database.user };
  const password = findPassword(passwords, { host, ...wanted }) ?? findPassword(passwords, { host: name, ...wanted });
  const target = {
    host,
    port: postgres.port,
    user: database.user,
    database: database.name,
    password,
    passwords: database.password_auth,
    ...selectHealthCheckTls(site.spec, site.user),
    as: { uid: 0, gid: 0 },
    timeoutMs: calculateQueryTimeoutMs(site.spec),
  };
  return queryServerStatus(target);
}

async function lookAtHostServer(site: Site, host: SiteHost): Promise<OtherServer> {
  const answer = await queryHostServer(site, host);
  if (!('says' in answer)) return { answers: false, because: answer.message };
  const { inRecovery, timeline, systemIdentifier: systemId, written } = answer.says;
  return { answers: true, inRecovery, timeline, systemId, position: written ?? findStandbyWalEnd(answer.says) };
}

/** Checks all hosts of the other site. Returns the host that represents the site, with its answer: see `selectRepresentativeAnswer`. */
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
 * Returns the facts that only a node of a region has. The CIB is not read while this node accepts clients, so that a slow Pacemaker cannot
 * delay the renewal of the lease. Before a takeover, each node waits for one more failed check than the node before it in global.yaml. The
 * nodes therefore do not try to take over at the same time.
 */
async function lookAtOwnRegion(site: Site, gate: Promise<GateStatus>): Promise<Partial<Facts>> {
  const { nodes } = site.spec[site.site];
  if (nodes === undefined) return {};
  const own = findOwnHost(site);
  const unread = { node: own.host, role: undefined, isPromoted: false };
  const region = (await gate) === 'open' ? unread : await lookAtRegion(site, calculateQueryTimeoutMs(site.spec) * 2);
  return { region, limit: site.spec.failover.failures + nodes.indexOf(own) };
}

/** Collects all facts for one decision of this site. Changes nothing. */
export async function lookAtSite(site: Site): Promise<Facts> {
  const { spec } = site;
  const state = readState();
  const gateState = readGateState(site.exec, spec.postgres.port);
  const [local, other, reports, gate, ofRegion] = await Promise.all([
    lookAtOwnServer(site),
    lookAtOtherServer(site),
    fetchVoterReports(site),
    gateState,
    lookAtOwnRegion(site, gateState),
  ]);
  return {
    site: site.site,
    hosts: { first: spec.first.host, second: spec.second.host },
    server: local.server,
    timeline: local.says?.timeline,
    systemId: local.says?.systemIdentifier,
    streams: isStreamingFrom(local.says, other),
    startsAs: asServiceUser(site.user, () => findStartRole(spec.postgres.data)),
    other,
    state,
    reports: reports && removeImplausibleReports(reports, state),
    gate,
    limit: spec.failover.failures,
    needsConfirmation: spec.failover.automatic === false,
    passfile: readPassfilePrivacy(spec.database.passfile, site.user),
    isOtherRegion: isRegion(getOtherSiteSpec(site)),
    ...ofRegion,
  };
}

/**
 * Collects the facts for an administrator's command, and collects them again if a voter or the other site has not answered. The timeouts
 * are as short as those of `cfha sites watch`. On a busy host, a program that has just started can exceed them, and would then report
 * healthy hosts as unreachable.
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
