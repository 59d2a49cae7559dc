// The conditions that only `cfha verify` and `cfha diagnose` select, after those of conditions.ts: their facts cost too
// much for a status, or their findings are no reason for an alert. Pure.
import type { Condition, Severity } from './condition.ts';
import * as corosync from './inspection/corosync.ts';
import * as fencing from './inspection/fencing.ts';
import type { Findings, Inspection } from './inspection/finding.ts';
import * as hosts from './inspection/hosts.ts';
import * as replication from './inspection/replication.ts';
import * as resources from './inspection/resources.ts';
import * as settings from './inspection/settings.ts';

type InspectionCondition = Condition<Inspection, Findings[number]> & { readonly severity: Severity };

export const hostLossConditionName = 'host_loss_needs_no_administrator';

export const inspectionConditions: readonly InspectionCondition[] = [
  { name: 'nodes_answer', severity: 'critical', find: hosts.findUnreachableNodes, needs: ['unreachable'] },
  { name: 'resource_managed', severity: 'critical', find: resources.findUnmanagedResource },
  { name: 'links_connected', severity: 'critical', find: corosync.findBrokenLinks, needs: ['hosts'] },
  { name: 'votes_safe', severity: 'critical', find: corosync.findUnsafeVotes, needs: ['hosts'] },
  { name: 'corosync_conf_alike', severity: 'critical', find: corosync.findDifferentFiles, needs: ['hosts'] },
  { name: 'names_resolve', severity: 'critical', find: hosts.findAmbiguousNames, needs: ['hosts'] },
  { name: 'vip_on_own_device', severity: 'critical', find: hosts.findVipOnWrongDevice, needs: ['hosts'] },
  { name: 'servers_alike', severity: 'critical', find: hosts.findDifferentServers, needs: ['hosts'] },
  { name: 'no_other_starter', severity: 'critical', find: hosts.findOtherStarters, needs: ['hosts'] },
  { name: 'shared_memory_kept', severity: 'critical', find: hosts.findRemovedSharedMemory, needs: ['hosts'] },
  { name: 'trial_start_succeeds', severity: 'critical', find: settings.findRefusedConfigurations, needs: ['hosts'] },
  { name: 'settings_replicate', severity: 'critical', find: settings.findUnfitSettings, needs: ['serving'] },
  { name: 'replay_not_paused', severity: 'critical', find: replication.findPausedReplays, needs: ['serving'] },
  { name: 'settings_alike', severity: 'critical', find: settings.findDifferentSettings, needs: ['serving'] },
  { name: 'all_nodes_can_follow', severity: 'critical', find: replication.findBlockedFutureStreams, needs: ['hosts'] },
  { name: 'no_stray_lock', severity: 'critical', find: replication.findStrayLocks, needs: ['hosts'] },
  { name: 'tablespaces_exist', severity: 'critical', find: replication.findUnusableTablespaces, needs: ['serving'] },
  { name: 'collations_unchanged', severity: 'critical', find: replication.findChangedCollations, needs: ['serving'] },
  { name: 'archive_readable', severity: 'critical', find: replication.findUnreadableArchives, needs: ['serving'] },

  { name: 'no_failure_recorded', severity: 'warning', find: resources.findRecordedFailures, needs: ['primary'] },
  { name: 'no_consent_left', severity: 'warning', find: resources.findUnusedConsents, needs: ['primary'] },
  { name: 'resources_monitored', severity: 'warning', find: resources.findUnmonitoredResources },
  { name: 'no_secret_in_cib', severity: 'warning', find: resources.findSecretsInCib },
  { name: 'clone_everywhere', severity: 'warning', find: resources.findMissingInstances },
  { name: 'promotion_starts_timeline', severity: 'warning', find: resources.findReusedTimeline },
  { name: 'primary_stays', severity: 'warning', find: resources.findReturningPrimary },
  { name: 'vip_restarts', severity: 'warning', find: resources.findVipThreshold },
  { name: 'vip_after_demote', severity: 'warning', find: resources.findEarlyVipStop },
  { name: 'fencing_delayed', severity: 'warning', find: fencing.findMissingDelay },
  { name: 'fencing_timeout_suffices', severity: 'warning', find: fencing.findShortFencingTimeouts },
  { name: 'fencing_retried', severity: 'warning', find: fencing.findLimitedAttempts },
  { name: 'fencing_reboots', severity: 'warning', find: fencing.findFencingWithoutReboot },
  { name: 'corosync_conf_loaded', severity: 'warning', find: corosync.findUnloadedOptions, needs: ['hosts'] },
  { name: 'token_timeout_fits', severity: 'warning', find: corosync.findUnfitTokens, needs: ['hosts'] },
  { name: 'agents_alike', severity: 'warning', find: hosts.findDifferentAgents, needs: ['hosts'] },
  { name: 'cluster_software_alike', severity: 'warning', find: hosts.findDifferentClusterSoftware, needs: ['hosts'] },
  { name: 'cluster_starts_at_boot', severity: 'warning', find: hosts.findWrongBootUnits, needs: ['hosts'] },
  { name: 'no_automatic_restart', severity: 'warning', find: hosts.findAutomaticUpdates, needs: ['hosts'] },
  { name: 'networkd_keeps_vip', severity: 'warning', find: hosts.findExclusiveNetworks, needs: ['hosts'] },
  { name: 'clocks_agree', severity: 'warning', find: hosts.findClocksApart, needs: ['hosts'] },
  { name: 'pcsd_certificate_lasts', severity: 'warning', find: hosts.findExpiringPcsdCertificates, needs: ['hosts'] },
  { name: 'poolers_pausable', severity: 'warning', find: hosts.findUnpausablePoolers, needs: ['hosts'] },
  { name: 'agent_settings_in_force', severity: 'warning', find: settings.findOutrankingLines, needs: ['serving'] },
  { name: 'servers_rewindable', severity: 'warning', find: settings.findUnrewindableServers, needs: ['serving'] },
  { name: 'recovery_fits_timeout', severity: 'warning', find: settings.findLongRecoveries, needs: ['serving'] },
  { name: 'only_scram', severity: 'warning', find: settings.findWeakAccess, needs: ['serving'] },
  { name: 'no_idle_slot', severity: 'warning', find: replication.findIdleSlots, needs: ['serving'] },
  { name: 'wal_disk_suffices', severity: 'warning', find: replication.findSmallWalDisks, needs: ['serving'] },
  { name: 'no_drift', severity: 'warning', find: hosts.findDrift, needs: ['drift'] },

  { name: hostLossConditionName, severity: 'advice', find: fencing.findHostLossObstacles, needs: ['hosts'] },
  { name: 'links_return_quickly', severity: 'advice', find: corosync.findSlowLinks, needs: ['hosts'] },
  { name: 'clocks_kept', severity: 'advice', find: hosts.findUnkeptClocks, needs: ['hosts'] },
  { name: 'journal_kept', severity: 'advice', find: hosts.findVolatileJournals, needs: ['hosts'] },
  { name: 'no_environment_ignored', severity: 'advice', find: hosts.findIgnoredEnvironments, needs: ['hosts'] },
  { name: 'endpoint_unprivileged', severity: 'advice', find: hosts.findSuperuserEndpoints, needs: ['hosts'] },
  { name: 'wal_kept', severity: 'advice', find: replication.findUnkeptWal, needs: ['serving'] },
];
