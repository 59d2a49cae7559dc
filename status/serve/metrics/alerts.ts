// Declares every Prometheus alert: when it fires, and how to trigger it in a test. The rule file of Prometheus and
// docs/reference/metrics.md are generated from this table. The Prometheus targets of each region need a label `region`,
// as docs/reference/metrics.md shows. Pure.
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../../lib/units/size.ts';
import type { SiteProblemDeclaration, WarningDeclaration } from '../../../meta/status/declaration.ts';
import { statusProblems, type ProblemCode } from '../../../meta/status/problems.ts';
import { siteProblems, type SiteProblemCode } from '../../../meta/status/site-problems.ts';
import { maxJobAgeSeconds } from '../../../meta/job-results.ts';
import { minSlotSafeBytes, statusWarnings, type WarningCode } from '../../../meta/status/warnings.ts';

export type AlertDeclaration = {
  /** `critical`: clients cannot write, or data may be lost now. `warning`: any other problem. */
  readonly severity: 'critical' | 'warning';
  /** The condition in PromQL. */
  readonly when: string;
  /** How long the condition must hold, in seconds. */
  readonly seconds: number;
  readonly says: string;
  /**
   * The code under which `cfha status` reports the same problem, and docs/messages.md has its remedy. An event has no
   * code.
   */
  readonly code?: ProblemCode | WarningCode | SiteProblemCode;
  /** How to trigger the alert in a test region. */
  readonly drill: string;
};

const formatFailedOrOverdueCondition = (job: keyof typeof maxJobAgeSeconds): string =>
  `cfha_backup_failed{step="${job}"} == 1 or time() - cfha_backup_success_timestamp_seconds{step="${job}"} > ${maxJobAgeSeconds[job]}`;

/**
 * The alerts that have their own PromQL condition. All other alerts are declared with their codes, in meta/status/.
 */
const metricAlerts: Readonly<Record<string, AlertDeclaration>> = {
  CfhaNotWritable: {
    code: 'PRIMARY_MISSING',
    severity: 'critical',
    seconds: 15,
    when: 'sum by (region) (cfha_server_writable * cfha_gate_open) == 0',
    says: 'no server of the region accepts writes',
    drill: 'cut the power of all servers but one standby',
  },
  CfhaTwoPrimaries: {
    code: 'PRIMARIES_SEVERAL',
    severity: 'critical',
    seconds: 5,
    when: 'sum by (region) (cfha_server_writable * cfha_gate_open) > 1',
    says: 'two servers of the region accept writes',
    drill: 'turn off fencing, then promote the standby with pg_ctl promote',
  },
  CfhaRegionSilent: {
    code: 'ENDPOINT_SILENT',
    severity: 'critical',
    seconds: 30,
    when: 'max by (region) (up{job="cfha"}) == 0',
    says: 'no server of the region answers',
    drill: 'cut the power of all servers',
  },
  CfhaFailover: {
    severity: 'warning',
    seconds: 0,
    when: 'time() - max by (region) (cfha_failover_last_timestamp_seconds) < 600',
    says: 'a failover has happened within the last ten minutes',
    drill: 'cut the power of the primary',
  },
  CfhaCommitsDiscarded: {
    severity: 'warning',
    seconds: 0,
    when: 'max by (region, loss) (cfha_discarded_commits)',
    says: 'a failover has discarded commits',
    drill: 'in mode async, block the replication, write, cut the power of the primary, and start it again',
  },
  CfhaEndpointSilent: {
    code: 'ENDPOINT_SILENT',
    severity: 'warning',
    seconds: 30,
    when: 'up{job="cfha"} == 0',
    says: 'cfha serve does not answer',
    drill: 'systemctl stop cfha-serve',
  },
  CfhaServerSilent: {
    code: 'SERVER_SILENT',
    severity: 'warning',
    seconds: 30,
    when: 'cfha_server_answers == 0',
    says: 'PostgreSQL does not answer',
    drill: 'cfha standby NODE',
  },
  CfhaClusterSilent: {
    code: 'CLUSTER_SILENT',
    severity: 'warning',
    seconds: 30,
    when: 'cfha_cluster_answers == 0',
    says: 'Pacemaker does not answer',
    drill: 'pcs cluster stop NODE',
  },
  CfhaStandbyLagging: {
    code: 'STANDBY_LAGGING',
    severity: 'warning',
    seconds: 60,
    when: `cfha_standby_lag_bytes > ${lagLimits.statusWarning} unless cfha_replay_on_time == 1`,
    says: `a standby has more than ${formatSize(lagLimits.statusWarning)} of WAL to replay`,
    drill: 'select pg_wal_replay_pause() on the standby, then write 300 MB',
  },
  CfhaStandbyNotStreaming: {
    code: 'STANDBY_DISCONNECTED',
    severity: 'warning',
    seconds: 30,
    when: 'cfha_standby_streams == 0 unless cfha_replay_on_time == 1',
    says: 'a standby does not stream from a primary',
    drill: 'block port 5432 between the servers',
  },
  CfhaSlotLost: {
    code: 'SLOT_LOST',
    severity: 'warning',
    seconds: 0,
    when: 'cfha_slot_lost == 1',
    says: 'a replication slot is lost: WAL that its client needs has been removed',
    drill: 'stop the standby, then write more than max_slot_wal_keep_size',
  },
  CfhaSlotNearlyLost: {
    code: 'SLOT_NEARLY_LOST',
    severity: 'warning',
    seconds: 60,
    when: `cfha_slot_safe_bytes < ${minSlotSafeBytes}`,
    says: 'a replication slot will be lost within the next 512 MB of WAL',
    drill: 'stop the standby, then write up to max_slot_wal_keep_size',
  },
  CfhaArchiveFailing: {
    code: 'ARCHIVE_FAILING',
    severity: 'warning',
    seconds: 60,
    when: 'cfha_archive_failing == 1 and on (instance) cfha_server_primary == 1',
    says: 'WAL is not archived, and fills the disk of the primary',
    drill: 'make the archive read-only, then select pg_switch_wal()',
  },
  CfhaFeedStopped: {
    code: 'FEED_STOPPED',
    // A subscriber that rejects a change reconnects repeatedly and stays connected only briefly. The alert uses the
    // minimum over 20 s, so that these brief connections do not reset it. With rarer scrapes, the last one counts.
    severity: 'warning',
    seconds: 60,
    when: '(min_over_time(cfha_feed_connected[20s]) or cfha_feed_connected) == 0',
    says: 'no subscriber reads a logical slot of the primary',
    drill: 'cfha feed pause',
  },
  CfhaFeedRepairStopped: {
    code: 'FEED_REPAIR_STOPPED',
    severity: 'warning',
    seconds: 15,
    when: 'cfha_feed_repair_running == 0',
    says: 'the repair service of a node does not run, or hangs',
    drill: 'systemctl stop cfha-feed',
  },
  CfhaFeedRepairFailing: {
    code: 'FEED_REPAIR_FAILING',
    severity: 'warning',
    seconds: 15,
    when: 'cfha_feed_repair_failing == 1',
    says: 'the repair service of a node cannot check or repair a feed',
    drill: 'stop the global database',
  },
  CfhaBackupOld: {
    code: 'BACKUP_OLD',
    severity: 'warning',
    seconds: 15,
    when: formatFailedOrOverdueCondition('backup'),
    says: 'the last backup has failed or is too old',
    drill: 'make ARCHIVE/backups read-only, then run cfha backup take',
  },
  CfhaBackupDamaged: {
    code: 'BACKUP_DAMAGED',
    severity: 'warning',
    seconds: 15,
    when: 'cfha_backup_failed{step="check"} == 1',
    says: 'a backup or its WAL is damaged',
    drill: 'change a byte in a backup, then run cfha backup check',
  },
  CfhaRestoreUnproven: {
    code: 'RESTORE_UNPROVEN',
    severity: 'warning',
    seconds: 15,
    when: formatFailedOrOverdueCondition('proof'),
    says: 'the last trial restore (restore proof) has failed or is too old',
    drill: 'change a byte in the newest backup, then run cfha backup prove',
  },
  CfhaDiskNearlyFull: {
    code: 'DISK_NEARLY_FULL',
    severity: 'warning',
    seconds: 60,
    when: 'cfha_disks_nearly_full > 0',
    says: 'a disk that a failover needs is nearly full',
    drill: 'fill the data disk of a node to 95 %',
  },
  CfhaSettingsDrift: {
    code: 'SETTINGS_DRIFT',
    severity: 'warning',
    seconds: 15,
    when: 'cfha_settings_drift > 0',
    says: 'another file overrides settings of the region file',
    drill: "alter system set wal_keep_size = '2GB'",
  },
  CfhaCertificateExpires: {
    code: 'CERTIFICATE_EXPIRES',
    severity: 'warning',
    seconds: 0,
    when: 'cfha_certificate_expiry_timestamp_seconds - time() < 30 * 86400',
    says: 'the TLS certificate of a server expires within 30 days',
    drill: 'install a certificate that is valid for 29 days',
  },
};

/** NODE_OFFLINE becomes NodeOffline. */
function toPascalCase(code: string): string {
  const words = code.toLowerCase().split('_');
  return words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('');
}

/** Returns the PromQL condition of the alert for a problem of a region. */
export const formatProblemCondition = (code: string): string => `max by (region) (cfha_problem{code="${code}"}) > 0`;

/** Returns the PromQL condition of the alert for a problem of a pair of sites. */
export const formatSiteProblemCondition = (code: string): string => `cfha_site_problem{code="${code}"} == 1`;

type NamedAlert = readonly [name: string, alert: AlertDeclaration];

const warningAlerts = Object.entries<WarningDeclaration>(statusWarnings).flatMap(
  ([name, { text, alert }]): NamedAlert[] => {
    if (alert === undefined) return [];
    const when = `min by (region) (cfha_condition{condition="${alert.condition}"}) == 0`;
    const code = name as WarningCode;
    return [
      [`Cfha${toPascalCase(code)}`, { code, severity: 'warning', seconds: 60, when, says: text, drill: alert.drill }],
    ];
  },
);

function listProblemAlerts(
  problems: Readonly<Record<string, SiteProblemDeclaration>>,
  formatCondition: (code: string) => string,
): readonly NamedAlert[] {
  return Object.entries(problems).map(([name, { text, alert }]) => {
    const { isCritical, seconds, drill } = alert;
    const code = name as ProblemCode | SiteProblemCode;
    const severity = isCritical === true ? 'critical' : 'warning';
    return [
      `CfhaProblem${toPascalCase(code)}`,
      { code, severity, seconds, when: formatCondition(code), says: text, drill },
    ];
  });
}

/** The alerts by their names. */
export const alerts: Readonly<Record<string, AlertDeclaration>> = {
  ...metricAlerts,
  ...Object.fromEntries([
    ...warningAlerts,
    ...listProblemAlerts(statusProblems, formatProblemCondition),
    ...listProblemAlerts(siteProblems, formatSiteProblemCondition),
  ]),
};
