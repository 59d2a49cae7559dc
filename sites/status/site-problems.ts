// Finds the problems in the status that one site has reported, and summarises that status for the health endpoint. The functions have no
// side effects.
import type { SiteSummary } from '../../lib/pair/site-record.ts';
import type { SiteProblem, SiteProblemCode } from '../../meta/site-problems.ts';
import type { PairStatus } from '../rules/pair-status.ts';
import { warnOfRejoin } from '../rules/loss/rejoin-warning.ts';

/** One possible problem: its code, whether the site has it, its description, and its remedy. */
type ProblemRule = readonly [code: SiteProblemCode, applies: boolean, says: string, todo: string];

function listServerRules({ here, there, outside, watch }: PairStatus): readonly ProblemRule[] {
  const { host, site, server, gate } = here;
  const status = `cfha sites status, on ${host}`;
  return [
    ['GATE_CLOSED', server === 'primary' && gate === 'closed', `${host} is a primary, but blocks clients`, status],
    [
      'PORT_UNREACHABLE',
      gate === 'open' && outside?.reached === 0,
      `the packet filter of ${host} admits clients, but no witness reaches the port`,
      `check the other firewalls of ${host}`,
    ],
    [
      'OTHER_SITE_SILENT',
      there.timeline === undefined,
      `${host} gets no answer from PostgreSQL on ${there.host}`,
      status,
    ],
    [
      'WATCH_STOPPED',
      watch === 'stopped',
      `the failover service of ${host} does not run`,
      `systemctl start cfha-global-watch, on ${host}`,
    ],
    [
      'FAILBACK_PENDING',
      site === 'second' && gate === 'open',
      `the second site is the primary, and ${there.host} is never promoted automatically`,
      warnOfRejoin(`cfha sites rejoin, then cfha sites switchover, on ${there.host}`),
    ],
  ];
}

function listVoterRules({ here: { host }, witnesses, lease }: PairStatus): readonly ProblemRule[] {
  if (witnesses === undefined) return [];
  const { answer, of, needed, silent = ['the witnesses'] } = witnesses;
  const isOwnVoterSilent = lease?.ownVoter === false;
  const checkVoters = (hosts: readonly string[]) => `systemctl status cfha-global-keeper, on ${hosts.join(', ')}`;
  return [
    [
      'VOTERS_TOO_FEW',
      isOwnVoterSilent || answer < needed,
      `${host} cannot take over: ${isOwnVoterSilent ? 'its own voter does not answer' : `${needed} witnesses must answer`}`,
      checkVoters(isOwnVoterSilent ? [host] : silent),
    ],
    ['WITNESS_SILENT', answer < of, `${host} reaches ${answer} of ${of} witnesses`, checkVoters(silent)],
  ];
}

function buildArchiveRule({ here: { host }, archive = [] }: PairStatus): ProblemRule {
  return [
    'SITE_ARCHIVE',
    archive.length > 0,
    `the WAL archives of ${host} need repair`,
    `cfha sites archive, on ${host}`,
  ];
}

export function listSiteProblems(status: PairStatus): readonly SiteProblem[] {
  return [...listServerRules(status), ...listVoterRules(status), buildArchiveRule(status)]
    .filter(([, applies]) => applies)
    .map(([code, , says, todo]) => ({ code, node: status.here.host, says, todo }));
}

/** Returns what the health endpoint publishes. `addresses`: those of all witnesses. */
export function summarizeSite(status: PairStatus, addresses: readonly string[]): SiteSummary {
  const { here, writable, lag, todo, code } = status;
  return {
    writable: writable === 'there, if its gate is open' ? null : writable !== 'nowhere',
    isFailoverReady: code === 0,
    lossBytes: lag?.bytes === undefined ? null : Number(lag.bytes),
    todo: todo === 'nothing' ? null : todo,
    problems: listSiteProblems(status),
    epoch: here.epoch,
    voters: summarizeVoters(status, addresses),
  };
}

function summarizeVoters({ here, witnesses, lease }: PairStatus, addresses: readonly string[]): SiteSummary['voters'] {
  if (witnesses === undefined) return null;
  const { epoch, needed, silent = [] } = witnesses;
  return {
    holdsLease: lease?.holder === (here.region?.name ?? here.host),
    epoch,
    needed,
    witnesses: addresses.map((address) => ({ address, answers: !silent.includes(address) })),
  };
}
