// The checks of a pair of sites: the conditions that a failover needs. Each check has a pure function that evaluates
// the collected facts.
import { lagLimits } from '../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../lib/units/size.ts';
import { formatRetention } from '../../sites/wal-retention/policy.ts';
import { act } from '../../status/judge/finding.ts';
import type { RatedVerdict } from '../../status/judge/severity.ts';
import type { Check } from './check.ts';
import { passIf, failIfProblems, createUnknownVerdict, createInapplicableVerdict } from './check.ts';
import { acceptsWrites, isStreaming, type PairFacts, type SiteFacts } from './observation.ts';
import {
  createBothSitesJudge,
  createEqualValueJudge,
  judgeEachSite,
  listStatusVerdicts,
  type AnsweringSite,
} from './judges.ts';

export type PairCheck = Check<PairFacts>;

const splitFields = (text: string | undefined): readonly string[] => (text ?? '').split(' ').filter(Boolean);

/**
 * True if the site's replication slot retains WAL for the other site, is not lost, and has a limit of at least
 * max_wal_size.
 */
const retainsWal = (kept: SiteFacts['status']['kept']): boolean =>
  typeof kept?.from === 'string' && !kept.lost && !kept.small;

const describeRole = ({ host, status: { here } }: AnsweringSite): string =>
  `${host}: ${here.server}, gate ${here.gate}`;

const maxClockSkewSeconds = 2;

export const pairChecks: readonly PairCheck[] = [
  {
    code: 'SITES_ANSWER',
    severity: 'critical',
    says: 'both sites answer over ssh',
    source: 'cfha sites verify',
    remedy:
      'allow root on this host to log in to both sites by ssh (`ssh` in global.yaml); run cfha sites install there',
    judge: ({ first, second }) =>
      failIfProblems(
        [first, second].flatMap((one) => ('silent' in one ? [`${one.host}: ${one.silent}`] : [])),
        'both sites answer',
      ),
  },
  {
    code: 'SITES_SYSTEM',
    severity: 'critical',
    says: 'both sites have the same database system identifier',
    source: 'a standby cannot replicate from a primary with another system identifier',
    remedy:
      'decide which site has the valid data; on the other site stop the server, move its data directory away, and run cfha sites standby-initialize (second site) or cfha sites rejoin --clone',
    judge: createEqualValueJudge('system', 'system identifier'),
  },
  {
    code: 'SITES_VERSION',
    severity: 'critical',
    says: 'both sites have the same version of PostgreSQL',
    source: 'PostgreSQL, Log-Shipping Standby Servers: Planning',
    remedy: 'install the same version on both sites',
    judge: createEqualValueJudge('server', 'server'),
  },
  {
    code: 'SITES_CFHA',
    severity: 'warning',
    says: 'both sites have the same version of cfha',
    source: 'cfha sites verify',
    remedy: 'install the same version on both sites',
    judge: createEqualValueJudge('cfha', 'cfha'),
  },
  {
    code: 'ROLES',
    severity: 'critical',
    says: 'the first site is the primary and its packet filter (gate) admits clients; the second site is its standby and blocks clients',
    source: 'CloudForms reference architecture, 5.1',
    remedy: 'run the command that `cfha sites status` names: rejoin, or switchover on the first site',
    judge: createBothSitesJudge((a, b) =>
      failIfProblems(
        [
          ...(acceptsWrites(a.status) ? [] : [describeRole(a)]),
          ...(b.status.here.server === 'standby' && b.status.here.gate === 'closed' ? [] : [describeRole(b)]),
        ],
        'both sites have their roles',
      ),
    ),
  },
  {
    code: 'STREAMS',
    severity: 'critical',
    says: 'the standby streams from the primary',
    source: 'CloudForms reference architecture, 5.1.3.1',
    remedy:
      'read the standby’s log; the usual causes are a failed connection, a wrong password, or WAL that the primary has removed',
    judge: createBothSitesJudge((_, b) => passIf(isStreaming(b.status), b.status.todo)),
  },
  {
    code: 'LAG',
    severity: 'warning',
    says: `the standby’s lag is less than ${formatSize(lagLimits.siteCheck)}`,
    source: 'a failover loses the WAL that the standby has not received',
    remedy: 'check the network link between the sites, and the standby’s disk',
    judge: createBothSitesJudge((_, b) =>
      b.status.lag?.bytes === undefined
        ? createUnknownVerdict('no standby streams')
        : passIf(Number(b.status.lag.bytes) < lagLimits.siteCheck, `${b.status.lag.bytes} bytes`),
    ),
  },
  {
    code: 'WITNESSES',
    severity: 'warning',
    says: 'the pair has witnesses (third hosts that vote on which site may accept clients), and all of them answer',
    source: 'docs/concepts/split-brain.md',
    remedy:
      'run cfha sites install on each witness; open witnesses.port (5480) there and on both sites; without witnesses two primaries are possible',
    judge: createBothSitesJudge((a, b, { hasWitnesses }) =>
      hasWitnesses
        ? judgeEachSite(
            [a, b],
            ({ status: { witnesses } }) =>
              witnesses === undefined || witnesses.answer < witnesses.of
                ? `${String(witnesses?.answer ?? 0)} of ${String(witnesses?.of ?? 0)} witnesses answer`
                : undefined,
            'both sites reach all witnesses',
          )
        : passIf(false, 'no witnesses: after a partition both sites can be primaries'),
    ),
  },
  {
    code: 'EPOCHS',
    severity: 'warning',
    says: 'the witnesses have the same epoch as the primary; the epoch rises each time another site gets the right to accept clients',
    source: 'docs/concepts/split-brain.md',
    remedy: 'run cfha sites status; if the witnesses have a higher epoch, run cfha sites switchover',
    judge: createBothSitesJudge((a, _, { hasWitnesses }) =>
      hasWitnesses
        ? passIf(
            a.status.witnesses?.epoch === a.status.here.epoch,
            `the primary has epoch ${String(a.status.here.epoch)}, the witnesses have epoch ${String(a.status.witnesses?.epoch ?? 0)}`,
          )
        : createInapplicableVerdict('no witnesses'),
    ),
  },
  {
    code: 'OUTSIDE',
    severity: 'warning',
    says: 'the witnesses reach the primary’s port',
    source: 'CloudForms reference architecture, 5.1: the health check of the traffic manager (load balancer)',
    remedy: 'look for another firewall between the witnesses and the primary',
    judge: createBothSitesJudge((a) =>
      a.status.outside === undefined
        ? createInapplicableVerdict('no witness can test the port')
        : passIf(
            a.status.outside.reached === a.status.outside.tried,
            `${String(a.status.outside.reached)} of ${String(a.status.outside.tried)} witnesses reach the port`,
          ),
    ),
  },
  {
    code: 'WATCH',
    severity: 'critical',
    says: 'the service cfha-global-watch, which detects failures and fails over, runs on each site and starts at boot',
    source: 'CloudForms reference architecture, 5.1.3, in which cron jobs do the work of this service',
    remedy: 'run cfha sites install',
    judge: createBothSitesJudge((a, b) =>
      judgeEachSite(
        [a, b],
        ({ answers }) =>
          answers['cron'] === 'yes' || answers['watch'] === 'active enabled'
            ? undefined
            : `cfha-global-watch is ${answers['watch'] ?? ''}`,
        'the sites are checked by cfha-global-watch or by cron',
      ),
    ),
  },
  {
    code: 'BOOT',
    severity: 'critical',
    says: 'systemd does not start PostgreSQL at boot on the first site, nor with witnesses on the second: cfha sites check-start decides whether it is safe to start',
    source: 'CloudForms reference architecture, Appendix E',
    remedy: 'run cfha sites install; on Debian also: echo manual > /etc/postgresql/VERSION/CLUSTER/start.conf',
    judge: createBothSitesJudge((a, b) =>
      judgeEachSite(
        b.status.witnesses === undefined ? [a] : [a, b],
        ({ answers: { boot = '' } }) => (boot.startsWith('enabled') ? `the service is ${boot}` : undefined),
        'only the job check-start starts it',
      ),
    ),
  },
  {
    code: 'PASSFILE',
    severity: 'critical',
    says: 'the password file exists, and only the service user can read it',
    source: 'libpq, The Password File',
    remedy: 'chmod 600 FILE; chown USER FILE, with database.passfile and postgres.user of global.yaml',
    judge: createBothSitesJudge((a, b) =>
      judgeEachSite(
        [a, b],
        ({ answers }) =>
          /^600 (?!root)/.test(answers['passfile'] ?? '')
            ? undefined
            : answers['passfile'] === ''
              ? 'the password file does not exist'
              : `mode and owner are ${answers['passfile'] ?? ''}`,
        'mode and owner are right on both sites',
      ),
    ),
  },
  {
    code: 'ARCHIVE',
    severity: 'warning',
    says: 'the primary has archived its last complete WAL segment',
    source: 'CloudForms reference architecture, Appendix E',
    remedy:
      'check the free space in the directory archive.write of global.yaml, and read /var/log/pgsql-primary-archive-wal.log',
    judge: createBothSitesJudge(({ answers }, _, { hasArchive }) =>
      hasArchive
        ? passIf(splitFields(answers['archived'])[1] === 'true', `archived: ${answers['archived'] ?? ''}`)
        : createInapplicableVerdict('no archive'),
    ),
  },
  {
    code: 'ARCHIVE_READ',
    severity: 'warning',
    says: 'each site can read the first site’s WAL archive',
    source: 'CloudForms reference architecture, Appendix E',
    remedy:
      'on the second site, mount the first site’s archive.write at archive.read; make both directories readable for the service user',
    judge: createBothSitesJudge((a, b, { hasArchive }) =>
      hasArchive
        ? judgeEachSite(
            [a, b],
            ({ answers }) => (answers['readable'] === 'yes' ? undefined : 'the archive directory cannot be read'),
            'both sites can read the archive',
          )
        : createInapplicableVerdict('no archive'),
    ),
  },
  {
    code: 'KEPT',
    severity: 'warning',
    says: 'each site retains, up to a limit, the WAL that the other site needs to rejoin',
    source: 'without that WAL, a former primary needs a base backup to rejoin',
    remedy:
      "set max_slot_wal_keep_size, for instance to '4GB' (less than the free space, and at least max_wal_size), and reload; cfha-global-watch then retains the WAL, or logs in its journal why it cannot",
    judge: createBothSitesJudge((a, b) =>
      judgeEachSite(
        [a, b],
        ({ answers, status: { kept } }) =>
          answers['cron'] === 'yes' || retainsWal(kept)
            ? undefined
            : kept === undefined
              ? 'the site does not report its retained WAL'
              : formatRetention(kept),
        'both sites retain WAL',
      ),
    ),
  },
  {
    code: 'SPACE',
    severity: 'warning',
    says: 'the data volume has room for a base backup',
    source: 'a former primary may need a base backup to rejoin',
    remedy: 'enlarge the volume',
    judge: createBothSitesJudge((a, b) =>
      judgeEachSite(
        [a, b],
        ({ answers }) => {
          const [used = '', free = ''] = splitFields(answers['bytes']);
          return Number(free) > Number(used) ? undefined : `${free} kB are free, and the database has ${used} kB`;
        },
        'both sites have room',
      ),
    ),
  },
  {
    code: 'CLOCKS',
    severity: 'advice',
    says: `the sites’ clocks differ by less than ${String(maxClockSkewSeconds)} s`,
    source: 'logs of sites with different clocks cannot be compared',
    remedy: 'run timedatectl set-ntp true on both sites, which needs chrony or systemd-timesyncd',
    judge: createBothSitesJudge((a, b) =>
      passIf(
        Math.abs(a.clockSeconds - b.clockSeconds) < maxClockSkewSeconds,
        `the clocks differ by ${Math.abs(a.clockSeconds - b.clockSeconds).toFixed(1)} s`,
      ),
    ),
  },
];

export function judgePairChecks(facts: PairFacts): readonly RatedVerdict[] {
  const own = pairChecks.map(({ code, severity, remedy, judge }): RatedVerdict => {
    const { verdict, evidence } = judge(facts);
    const name = code.toLowerCase();
    if (verdict !== 'broken') return { name, state: verdict === 'unknown' ? 'unknown' : 'holds', findings: [] };
    return { name, state: 'broken', findings: evidence.map((says) => ({ code, severity, says, todo: act(remedy) })) };
  });
  return [...own, ...listStatusVerdicts(facts)];
}
