// Declares the name, type, meaning and value of every metric of /metrics. The page docs/reference/metrics.md and the
// dashboard are generated from this table. Label values stay the same across a failover, so no time series is
// interrupted. Pure.
import { selectSite } from '../../lib/pair/site-record.ts';
import { statusProblems } from '../../meta/status/problems.ts';
import { programVersion } from '../../meta/program-version.ts';
import { selectRegion } from '../../lib/pacemaker/status-record.ts';
import { isWritable } from '../answer.ts';
import { isArchiveFailing } from '../../status/judge/servers/warnings.ts';
import { conditionMetrics } from './condition-declarations.ts';
import { createSample, listSamples, createRegionReader, createServerReader } from './samples.ts';
import { createSummaryReader, type MetricDeclaration } from './samples.ts';
import { nodeMetrics } from './node-declarations.ts';
import { recoveryMetrics } from './recovery-declarations.ts';
import { siteMetrics } from './site-declarations.ts';

const problemCodes = Object.keys(statusProblems);

export const metrics = {
  cfha_info: {
    type: 'gauge',
    help: 'Always 1; the version of cfha is a label',
    label: 'version',
    read: () => [{ value: 1, labels: { version: programVersion } }],
  },
  cfha_server_answers: {
    type: 'gauge',
    help: '1 if this server answers queries',
    read: ({ failure }) => createSample(failure === undefined),
  },
  cfha_server_writable: {
    type: 'gauge',
    help: '1 if this server is a primary that has just committed a test write',
    read: (checkResult) => createSample(isWritable(checkResult)),
  },
  cfha_server_primary: {
    type: 'gauge',
    help: '1 if this server is not in recovery',
    read: createServerReader((state) => !state.inRecovery),
  },
  cfha_gate_open: {
    type: 'gauge',
    help: '1 if the packet filter (gate) of this site admits clients; always 1 outside a pair of sites',
    read: ({ gateOpen }) => createSample(gateOpen),
  },
  cfha_server_start_time_seconds: {
    type: 'gauge',
    help: 'When PostgreSQL started, in seconds since 1970',
    read: createServerReader(({ server }) => Date.parse(server.started.replace(' ', 'T')) / 1000),
  },
  cfha_server_timeline: {
    type: 'gauge',
    help: 'Timeline of this server',
    read: createServerReader(({ server }) => server.timeline),
  },
  cfha_server_restart_pending: {
    type: 'gauge',
    help: '1 if a changed setting waits for a restart of PostgreSQL',
    read: createServerReader(({ server }) => server.restartPending),
  },
  cfha_wal_written_bytes: {
    type: 'gauge',
    help: 'End of WAL of this primary, as an LSN in bytes',
    read: createServerReader(({ wal }) => wal.written),
  },
  cfha_wal_received_bytes: {
    type: 'gauge',
    help: 'End of the WAL that this standby has on disk, as an LSN in bytes',
    read: createServerReader(({ wal }) => wal.received),
  },
  cfha_wal_replayed_bytes: {
    type: 'gauge',
    help: 'End of the WAL that this standby has replayed, as an LSN in bytes',
    read: createServerReader(({ wal }) => wal.replayed),
  },
  cfha_replay_paused: {
    type: 'gauge',
    help: '1 if the replay of this standby is paused',
    read: createServerReader(({ wal }) => wal.replayPaused),
  },
  cfha_standby_streams: {
    type: 'gauge',
    help: '1 if this standby streams from a primary; no series for a primary',
    read: createServerReader(({ inRecovery, lagBytes }) => (inRecovery ? lagBytes !== undefined : undefined)),
  },
  cfha_standby_lag_bytes: {
    type: 'gauge',
    help: 'WAL of the primary that this standby has not replayed',
    read: createServerReader(({ lagBytes }) => lagBytes),
  },
  cfha_standby_lag_seconds: {
    type: 'gauge',
    help: 'Upper bound of the time by which the data of this standby are behind the primary',
    read: createServerReader(({ lagSeconds }) => lagSeconds),
  },
  cfha_replay_delay_seconds: {
    type: 'gauge',
    help: 'Intended replay delay of this server; 0 unless it is a delayed reader',
    read: createServerReader(({ replayDelay }) => replayDelay?.seconds ?? 0),
  },
  cfha_replay_on_time: {
    type: 'gauge',
    help: '1 if this server is a delayed reader that waits only for its delay',
    read: createServerReader(({ replayDelay }) => replayDelay?.state === 'waiting'),
  },
  cfha_member_missing_bytes: {
    type: 'gauge',
    help: 'WAL that a standby of this server does not have on disk',
    label: 'member',
    read: ({ state }) => listSamples(state?.standbys, 'member', ({ name, missingBytes }) => [name, missingBytes]),
  },
  cfha_member_lag_bytes: {
    type: 'gauge',
    help: 'WAL that a standby of this server has not replayed',
    label: 'member',
    read: ({ state }) => listSamples(state?.standbys, 'member', ({ name, lagBytes }) => [name, lagBytes]),
  },
  cfha_member_lag_seconds: {
    type: 'gauge',
    help: 'Time from a commit on this server until a standby has replayed it',
    label: 'member',
    read: ({ state }) => listSamples(state?.standbys, 'member', ({ name, lagSeconds }) => [name, lagSeconds ?? 0]),
  },
  cfha_slot_active: {
    type: 'gauge',
    help: '1 if a client reads the replication slot',
    label: 'slot',
    read: ({ state }) => listSamples(state?.slots, 'slot', ({ name, active }) => [name, active]),
  },
  cfha_slot_lost: {
    type: 'gauge',
    help: '1 if the slot is lost: WAL that its client needs has been removed',
    label: 'slot',
    read: ({ state }) => listSamples(state?.slots, 'slot', ({ name, lost }) => [name, lost]),
  },
  cfha_slot_retained_bytes: {
    type: 'gauge',
    help: 'WAL that the slot retains',
    label: 'slot',
    read: ({ state }) => listSamples(state?.slots, 'slot', ({ name, retainedBytes }) => [name, retainedBytes]),
  },
  cfha_slot_safe_bytes: {
    type: 'gauge',
    help: 'WAL that can still be written before the slot is lost; no series if max_slot_wal_keep_size sets no limit',
    label: 'slot',
    read: ({ state }) => listSamples(state?.slots, 'slot', ({ name, safeBytes }) => [name, safeBytes]),
  },
  cfha_feed_backlog_bytes: {
    type: 'gauge',
    help: 'WAL of this primary that the subscriber of a logical slot has not confirmed',
    label: 'slot',
    read: ({ state }) => listSamples(state?.slots, 'slot', ({ name, backlogBytes }) => [name, backlogBytes]),
  },
  cfha_feed_connected: {
    type: 'gauge',
    help: '1 if a subscriber reads the logical slot of this primary',
    label: 'slot',
    read: ({ state }) =>
      listSamples(state?.slots, 'slot', (slot) => [slot.name, slot.backlogBytes === null ? null : slot.active]),
  },
  cfha_archive_archived_total: {
    type: 'counter',
    help: 'Number of archived WAL files',
    read: createServerReader(({ archive }) => archive.archived),
  },
  cfha_archive_failed_total: {
    type: 'counter',
    help: 'Failed attempts to archive a WAL file',
    read: createServerReader(({ archive }) => archive.failed),
  },
  cfha_archive_last_success_timestamp_seconds: {
    type: 'gauge',
    help: 'When the last WAL file was archived, in seconds since 1970',
    read: createServerReader(({ archive }) => archive.archivedAt),
  },
  cfha_archive_failing: {
    type: 'gauge',
    help: '1 if the last attempt to archive a WAL file has failed, or if files wait for a stalled archiver',
    read: createServerReader(isArchiveFailing),
  },
  cfha_cluster_answers: {
    type: 'gauge',
    help: '1 if Pacemaker answers on this node; no series without cfha-status.service, which a region needs and a pair of sites does not',
    read: ({ record }) => createSample(record && 'region' in record),
  },
  cfha_region_writable: {
    type: 'gauge',
    help: '1 if clients can write, as a test commit has shown; no series if that is unknown, as on a site of a pair while the other site is the primary',
    read: createSummaryReader(({ writable }) => writable),
  },
  cfha_failover_ready: {
    type: 'gauge',
    help: '1 if a failover would work and lose no data; 0 also if that could not be measured',
    read: createSummaryReader(({ isFailoverReady }) => isFailoverReady),
  },
  cfha_problem: {
    type: 'gauge',
    help: 'Number of problems with this code that cfha status reports',
    label: 'code',
    read: ({ record, siteRecord }) => {
      const region = selectRegion(record) ?? selectSite(siteRecord);
      if (region === undefined) return [];
      return problemCodes.map((code) => ({
        value: region.problems.filter((each) => each.code === code).length,
        labels: { code },
      }));
    },
  },
  cfha_loss_bytes: {
    type: 'gauge',
    help: 'Bytes of WAL that a failover would lose now; no series if the amount is unknown or unlimited',
    read: createSummaryReader(({ lossBytes }) => lossBytes),
  },
  cfha_action_needed: {
    type: 'gauge',
    help: '1 if cfha status recommends a command to run',
    read: createSummaryReader(({ todo }) => todo !== null),
  },
  cfha_quorate: {
    type: 'gauge',
    help: '1 if this node’s partition of the cluster has quorum',
    read: createRegionReader(({ quorate }) => quorate),
  },
  cfha_maintenance: {
    type: 'gauge',
    help: '1 in maintenance mode, in which Pacemaker does not react to failures',
    read: createRegionReader(({ maintenance }) => maintenance),
  },
  cfha_fencing_enabled: {
    type: 'gauge',
    help: '1 if fencing is on',
    read: createRegionReader(({ fencing }) => fencing.enabled),
  },
  cfha_fence_device_failed: {
    type: 'gauge',
    help: '1 if the fence device is disabled, or has failed Pacemaker’s last check or a node’s test',
    label: 'device',
    read: ({ record }) =>
      listSamples(selectRegion(record)?.fencing.devices, 'device', ({ id, failed }) => [id, failed]),
  },
  cfha_fencing_last_timestamp_seconds: {
    type: 'gauge',
    help: 'When the last fencing ended, in seconds since 1970',
    read: createRegionReader(({ fencing }) => fencing.last?.at),
  },
  cfha_fencing_last_failed: {
    type: 'gauge',
    help: '1 if the last fencing has failed',
    read: createRegionReader(({ fencing }) => fencing.last?.failed),
  },
  ...recoveryMetrics,
  cfha_backup_success_timestamp_seconds: {
    type: 'gauge',
    help: 'Time of the last successful backup, checksum check or trial restore in the region',
    label: 'step',
    read: ({ record, siteRecord }) =>
      listSamples((selectRegion(record) ?? selectSite(siteRecord))?.backups, 'step', (one) => [
        one.job,
        one.succeeded_at,
      ]),
  },
  cfha_backup_failed: {
    type: 'gauge',
    help: '1 if the last backup, checksum check or trial restore has failed',
    label: 'step',
    read: ({ record, siteRecord }) =>
      listSamples((selectRegion(record) ?? selectSite(siteRecord))?.backups, 'step', ({ job, failed }) => [
        job,
        failed,
      ]),
  },
  cfha_feed_repair_running: {
    type: 'gauge',
    help: '1 if the repair service of this node runs, 0 if it is stopped or hangs; no series without the service, or in the first minute of a fault',
    read: createRegionReader(({ feedService }) => feedService && feedService !== 'stopped'),
  },
  cfha_feed_repair_failing: {
    type: 'gauge',
    help: '1 if the repair service of this node cannot check or repair a feed',
    read: createRegionReader(({ feedService }) => feedService && feedService === 'failing'),
  },
  cfha_disks_nearly_full: {
    type: 'gauge',
    help: 'Number of disks of this node that a failover needs, and that are nearly full or full; no series if not measured',
    read: createRegionReader(({ disksNearlyFull }) => disksNearlyFull),
  },
  cfha_settings_drift: {
    type: 'gauge',
    help: 'Number of PostgreSQL settings from the region file that another configuration file overrides on this node',
    read: createRegionReader(({ drift }) => drift),
  },
  ...conditionMetrics,
  ...nodeMetrics,
  cfha_certificate_expiry_timestamp_seconds: {
    type: 'gauge',
    help: 'When the TLS certificate of this server expires, in seconds since 1970',
    read: createRegionReader(({ certificateExpiry }) => certificateExpiry),
  },
  ...siteMetrics,
} as const satisfies Record<string, MetricDeclaration>;

export type MetricName = keyof typeof metrics;
