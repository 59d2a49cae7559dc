// Declares the name, type, meaning and value of every metric of /metrics. The page docs/reference/metrics.md and the
// dashboard are generated from this table. Label values stay the same across a failover, so no time series is
// interrupted. Pure.
import { selectSite, listRecordedProblems, type SiteSummary } from '../../../lib/pair/site-record.ts';
import { statusProblems } from '../../../meta/status/problems.ts';
import { programVersion } from '../../../meta/program-version.ts';
import { selectRegion } from '../../../lib/pacemaker/status-record.ts';
import { siteProblems } from '../../../meta/status/site-problems.ts';
import { isWritable, type HealthCheckResult } from '../answer.ts';
import { isArchiveFailing } from '../../judge/servers/warnings.ts';
import {
  createSample,
  listSamples,
  createRegionReader,
  createServerReader,
  createSummaryReader,
  type MetricDeclaration,
  createNodeReader,
  findLastFailover,
  selectStatus,
} from './samples.ts';

const problemCodes = Object.keys(statusProblems);

function findLastFailoverMs(checkResult: HealthCheckResult): number {
  const ofSite = selectSite(checkResult.siteRecord)?.events?.findLast(({ kind }) => kind === 'failover');
  return ofSite?.atMs ?? Date.parse(findLastFailover(checkResult)?.at ?? '');
}

/**
 * Returns a `read` function for a value of the status that cfha-site-status.service saves. The metric has no sample if
 * that status is missing or outdated.
 */
const createSiteReader =
  (read: (site: SiteSummary) => number | boolean | undefined): MetricDeclaration['read'] =>
  ({ siteRecord }) => {
    const site = selectSite(siteRecord);
    return createSample(site && read(site));
  };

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
  cfha_fence_proof_timestamp_seconds: {
    type: 'gauge',
    help: 'When this node last queried the fence devices for the power state of the other nodes, in seconds since 1970',
    read: createRegionReader(({ fenceProof }) => fenceProof && fenceProof.atMs / 1000),
  },
  cfha_fence_proof_duration_seconds: {
    type: 'gauge',
    help: 'Duration of the slowest power state query in this node’s last test of the fence devices',
    read: createRegionReader(({ fenceProof }) => fenceProof && fenceProof.longestMs / 1000),
  },
  cfha_failover_last_timestamp_seconds: {
    type: 'gauge',
    help: 'When the last failover in the logs of this node began, in seconds since 1970',
    read: (checkResult) => createSample(findLastFailoverMs(checkResult) / 1000 || undefined),
  },
  cfha_discarded_commits: {
    type: 'gauge',
    help: 'Commits that a rejoin has discarded, until cfha confirm-loss; the label has their times and the place of their WAL',
    label: 'loss',
    read: (checkResult) =>
      listSamples(selectStatus(checkResult)?.discarded ?? undefined, 'loss', (one) => [one.says, one.commits]),
  },
  cfha_failover_last_phase_seconds: {
    type: 'gauge',
    help: 'Duration of each phase of the last failover; the phase "fenced" is the time that fencing took',
    label: 'phase',
    read: (checkResult) =>
      listSamples(findLastFailover(checkResult)?.phases, 'phase', (one) => [one.phase, one.took_ms / 1000]),
  },
  cfha_rejoin_progress_ratio: {
    type: 'gauge',
    help: 'Progress of a running rewind or clone, from 0 to 1',
    label: 'node',
    read: ({ record }) =>
      listSamples(selectRegion(record)?.rejoins, 'node', (one) => [
        one.node,
        one.totalBytes && one.doneBytes / one.totalBytes,
      ]),
  },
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
  cfha_condition: {
    type: 'gauge',
    help: '1 if this condition of cfha status holds, and 0 if it is broken; no series while that is unknown',
    label: 'condition',
    read: ({ record, siteRecord }) =>
      (selectRegion(record)?.conditions ?? selectSite(siteRecord)?.status?.conditions ?? [])
        .filter(({ state }) => state !== 'unknown')
        .map(({ name, state }) => ({ value: Number(state === 'holds'), labels: { condition: name } })),
  },
  cfha_node_problem: {
    type: 'gauge',
    help: 'Always 1, for each problem of cfha status that concerns one node; the labels are its code and that node',
    label: 'code',
    read: ({ record }) =>
      [...Map.groupBy(selectRegion(record)?.problems ?? [], ({ code, node }) => [code, node].join()).values()].flatMap(
        ([one]) => (one?.node == null ? [] : { value: 1, labels: { code: one.code, node: one.node } }),
      ),
  },
  cfha_node_info: {
    type: 'gauge',
    help: 'Always 1; the label is the name of this node in its region',
    label: 'node',
    read: ({ record }) => listSamples([selectRegion(record)], 'node', (region) => [region?.node ?? null, 1]),
  },
  cfha_transaction_id_age: {
    type: 'gauge',
    help: 'Age of the oldest transaction ID that is not frozen; all writes stop shortly before 2147483648',
    read: createServerReader(({ transactionAge }) => transactionAge),
  },
  cfha_node_online: {
    type: 'gauge',
    help: '1 if the node is online in the cluster',
    label: 'node',
    read: createNodeReader(({ online }) => online),
  },
  cfha_node_failures: {
    type: 'gauge',
    help: 'Fail count of PostgreSQL on the node; at 1000000, Pacemaker does not start PostgreSQL there',
    label: 'node',
    read: createNodeReader(({ failures }) => failures),
  },
  cfha_node_last_failure_timestamp_seconds: {
    type: 'gauge',
    help: 'When PostgreSQL last failed on the node, as the watcher has recorded, in seconds since 1970; 0 after a day without a failure',
    label: 'node',
    read: createNodeReader(({ last_failure: last }) => (last == null ? 0 : Date.parse(last.at) / 1000)),
  },
  cfha_certificate_expiry_timestamp_seconds: {
    type: 'gauge',
    help: 'When the TLS certificate of this server expires, in seconds since 1970',
    read: createRegionReader(({ certificateExpiry }) => certificateExpiry),
  },
  cfha_site_problem: {
    type: 'gauge',
    help: '1 if this site of a pair has found the problem with this code',
    label: 'code',
    read: ({ siteRecord }) => {
      if (siteRecord === undefined) return [];
      const found: readonly string[] = listRecordedProblems(siteRecord, '').map(({ code }) => code);
      // If the saved status is missing or outdated, only SITE_STATUS_MISSING gets a sample. A 0 for the other codes
      // would wrongly report those problems as absent.
      const known = 'site' in siteRecord ? Object.keys(siteProblems) : found;
      return listSamples(known, 'code', (code) => [code, found.includes(code)]);
    },
  },
  cfha_site_lease_held: {
    type: 'gauge',
    help: '1 if this site holds the lease, which is the right to accept clients; no series without witnesses',
    read: createSiteReader(({ voters }) => voters?.holdsLease),
  },
  cfha_site_epoch: {
    type: 'gauge',
    help: 'The last epoch in which this site was the primary; the epoch rises each time the other site takes over',
    read: createSiteReader(({ epoch }) => epoch),
  },
  cfha_site_witness_epoch: {
    type: 'gauge',
    help: 'The highest epoch (see cfha_site_epoch) that a witness reports to this site; 0 if no witness answers',
    read: createSiteReader(({ voters }) => voters?.epoch),
  },
  cfha_site_witness_answers: {
    type: 'gauge',
    help: '1 if the witness with this address answers this site',
    label: 'witness',
    read: ({ siteRecord }) =>
      listSamples(selectSite(siteRecord)?.voters?.witnesses, 'witness', ({ address, answers }) => [address, answers]),
  },
  cfha_site_witnesses_needed: {
    type: 'gauge',
    help: 'Number of witnesses whose votes a site needs to become the primary',
    read: createSiteReader(({ voters }) => voters?.needed),
  },
} as const satisfies Record<string, MetricDeclaration>;

export type MetricName = keyof typeof metrics;
