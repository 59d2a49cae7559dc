// Declares every Prometheus alert: when it fires, and how to trigger it in a test. The rule file of Prometheus and docs/reference/metrics.md are
// generated from this table. The Prometheus targets of each region need a label `region`, as docs/reference/metrics.md shows. Pure.
import { lagLimits } from '../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../lib/units/size.ts';
import { statusProblems, minSlotSafeBytes, type ProblemCode, type WarningCode } from '../../meta/status-problems.ts';
import { siteProblems, type SiteProblemCode } from '../../meta/site-problems.ts';
import { maxJobAgeSeconds } from '../../meta/job-results.ts';

export type AlertDeclaration = {
  /** `critical`: clients cannot write, or data may be lost now. `warning`: any other problem. */
  readonly severity: 'critical' | 'warning';
  /** The condition in PromQL. */
  readonly when: string;
  /** How long the condition must hold, in seconds. */
  readonly seconds: number;
  readonly says: string;
  /** The code under which `cfha status` reports the same problem. docs/messages.md has the remedy for each code. */
  readonly code: ProblemCode | WarningCode | SiteProblemCode;
  /** How to trigger the alert in a test region. */
  readonly drill: string;
};

const formatFailedOrOverdueCondition = (job: keyof typeof maxJobAgeSeconds): string =>
  `cfha_backup_failed{step="${job}"} == 1 or time() - cfha_backup_success_timestamp_seconds{step="${job}"} > ${maxJobAgeSeconds[job]}`;

/**
 * The alerts that have their own PromQL condition. All other alerts are generated from the problem codes of `cfha status`. In each entry,
 * `drill` describes how to trigger the alert in a test.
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
    // A subscriber that rejects a change reconnects repeatedly and stays connected only briefly. The alert uses the minimum over 20 s, so
    // that these brief connections do not reset it.
    severity: 'warning',
    seconds: 60,
    when: 'min_over_time(cfha_feed_connected[20s]) == 0',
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

/**
 * For each problem of `cfha status`: how many seconds the problem must last before its alert fires, and how to cause it in a test. The
 * delay is longest for problems that also occur during planned work. For a problem that an automatic failover resolves, the delay is longer
 * than a failover takes.
 */
const problemAlertSettings: Readonly<Record<ProblemCode, readonly [seconds: number, drill: string]>> = {
  CHANGE_UNDER_WAY: [300, 'set a fence delay of ten minutes, then cut the power of the primary'],
  QUORUM_LOST: [15, 'stop two of three nodes'],
  PROMOTED_BY_HAND: [15, 'cfha pause, then pg_ctl promote on the standby'],
  MAINTENANCE: [3600, 'cfha pause'],
  PRIMARY_MISSING: [60, 'disable the PostgreSQL clone resource with pcs resource disable'],
  PRIMARIES_SEVERAL: [15, 'turn off fencing, then cut the network between the nodes'],
  PRIMARY_FAILED: [60, 'ban the standby, then kill the postmaster of the primary'],
  PRIMARY_NOT_READY: [60, 'stop the postmaster with SIGSTOP during its promotion'],
  PRIMARY_READ_ONLY: [15, 'alter system set default_transaction_read_only = on, then reload'],
  COMMITS_WAIT: [30, 'with rep_mode=sync, stop the WAL receiver of the standby with SIGSTOP'],
  COMMIT_FAILS: [30, 'stop cfha-watcher on all nodes, then freeze the data disk of the primary with fsfreeze'],
  CONNECTIONS_FULL: [60, 'open as many sessions as max_connections allows'],
  WRITE_UNTESTED: [300, 'reject the replication user for the database postgres in pg_hba.conf'],
  STORAGE_STALLED: [15, 'freeze the data disk of the standby with fsfreeze'],
  VIP_ELSEWHERE: [30, 'add the virtual IP on the standby by hand'],
  SERVER_SILENT: [30, 'stop the postmaster with SIGSTOP'],
  NODE_OFFLINE: [60, 'cut the power of a node, and leave it off'],
  NODE_IN_STANDBY: [3600, 'cfha standby NODE'],
  NODE_REJOINING: [3600, 'cfha rejoin NODE --clone with a large database'],
  FORMER_PRIMARY_LOCKED: [60, 'write to a former primary outside the cluster, then start its node'],
  SERVER_FAILED: [60, 'make the data directory of the standby unreadable, and restart its server'],
  SERVER_STOPPED: [60, 'ban the PostgreSQL clone resource from a node with pcs resource ban'],
  AGENT_LOCKED_OUT: [60, 'reject local connections in pg_hba.conf, and reload'],
  NETWORK_LOSSY: [300, 'drop a third of the packets that arrive at the standby'],
  REPLAY_SLOW: [300, 'stop the startup process of the standby with SIGSTOP'],
  STANDBY_HINDERED: [60, 'select pg_wal_replay_pause() on the standby'],
  STANDBY_DISCONNECTED: [60, 'block port 5432 between the servers'],
  DATA_DAMAGED: [15, 'change a byte in a file of a table on the standby, then run cfha scan there'],
  FENCING_OFF: [15, 'pcs property set stonith-enabled=false'],
  FENCE_DEVICE_MISSING: [15, 'delete each fence device with pcs stonith delete'],
  FENCE_DEVICE_FAILED: [15, 'block the address of the fence device'],
  FENCE_DEVICE_UNUSABLE: [15, 'pcs stonith disable DEVICE'],
  FENCE_PROOF_FAILED: [15, 'write a wrong machine name into pcmk_host_map'],
  FENCING_FAILED: [15, 'block the address of the fence device, then cut the power of a node'],
  CERTIFICATE_EXPIRES: [15, 'install a certificate that is valid for 29 days'],
  SLOTS_UNLIMITED: [15, 'alter system set max_slot_wal_keep_size = -1, then reload'],
  SLOTS_UNUSED: [3600, 'create a logical slot on the standby and do not read it'],
  CLONE_IMPOSSIBLE: [15, 'mount a file system at the data directory, and add clone to the agent’s parameter rejoin'],
  DISK_FULL: [15, 'fill /tmp on the standby'],
  DISK_READ_ONLY: [15, 'mount /tmp read-only on the standby'],
  SOFTWARE_MISSING: [60, 'create an extension, and remove its library on the standby'],
  COLLATIONS_DIFFER: [60, 'upgrade the operating system of the standby alone'],
  SETTINGS_UNFIT: [60, 'remove the line of the application from pg_hba.conf on the standby'],
  PROMOTION_BLOCKED: [60, 'ban the virtual IP from the standby with pcs resource ban'],
  NOT_MEASURED: [300, 'systemctl stop cfha-watcher on the standby'],
  CONSTRAINTS_LEFT: [3600, 'ban the PostgreSQL clone resource from a node with pcs resource ban'],
};

const criticalCodes: readonly ProblemCode[] = [
  'PROMOTED_BY_HAND',
  'PRIMARY_MISSING',
  'PRIMARIES_SEVERAL',
  'COMMITS_WAIT',
  'COMMIT_FAILS',
  'STORAGE_STALLED',
];

/** Returns the name of the alert for a problem: NODE_OFFLINE becomes CfhaProblemNodeOffline. */
function buildAlertName(code: string): string {
  const words = code.toLowerCase().split('_');
  return `CfhaProblem${words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('')}`;
}

/** Returns the PromQL condition of the alert for a problem of a region. */
export const formatProblemCondition = (code: string): string => `max by (region) (cfha_problem{code="${code}"}) > 0`;

/** Returns the PromQL condition of the alert for a problem of a pair of sites. */
export const formatSiteProblemCondition = (code: string): string => `cfha_site_problem{code="${code}"} == 1`;

const problemAlerts = Object.entries(problemAlertSettings).map(
  ([name, [seconds, drill]]): [string, AlertDeclaration] => {
    const code = name as ProblemCode;
    const severity = criticalCodes.includes(code) ? 'critical' : 'warning';
    const when = formatProblemCondition(code);
    return [buildAlertName(code), { code, severity, seconds, when, says: statusProblems[code][0], drill }];
  },
);

/** Like `problemAlertSettings`, for the problems of a pair of sites. */
const siteAlertSettings: Readonly<Record<SiteProblemCode, readonly [seconds: number, drill: string]>> = {
  GATE_CLOSED: [30, 'systemctl stop cfha-global-watch on the primary of a pair with witnesses'],
  PORT_UNREACHABLE: [30, 'block port 5432 on the primary, except for the other site'],
  OTHER_SITE_SILENT: [30, 'stop PostgreSQL on the standby'],
  WATCH_STOPPED: [30, 'systemctl stop cfha-global-watch on the standby'],
  VOTERS_TOO_FEW: [30, 'systemctl stop cfha-global-keeper on the standby'],
  WITNESS_SILENT: [60, 'systemctl stop cfha-global-keeper on a witness'],
  FAILBACK_PENDING: [60, 'cfha sites switchover on the second site'],
  SITE_ARCHIVE: [60, 'unmount archive.read on the second site, then run cfha sites archive'],
  SITE_STATUS_MISSING: [30, 'systemctl stop cfha-site-status'],
};

const siteAlerts = Object.entries(siteAlertSettings).map(([name, [seconds, drill]]): [string, AlertDeclaration] => {
  const code = name as SiteProblemCode;
  const severity = code === 'PORT_UNREACHABLE' ? 'critical' : 'warning';
  const when = formatSiteProblemCondition(code);
  return [buildAlertName(code), { code, severity, seconds, when, says: siteProblems[code][0], drill }];
});

/** The alerts by their names. */
export const alerts: Readonly<Record<string, AlertDeclaration>> = {
  ...metricAlerts,
  ...Object.fromEntries([...problemAlerts, ...siteAlerts]),
};
