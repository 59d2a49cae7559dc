// The names of PostgreSQL's settings that the checks compare or read.

/** Settings that must be the same on all nodes: after a failover each node may be the primary. */
export const settingsEqualOnAllNodes = [
  'max_connections',
  'max_prepared_transactions',
  'max_locks_per_transaction',
  'max_wal_senders',
  'max_worker_processes',
  'wal_level',
  'hot_standby',
  'wal_log_hints',
  'port',
  'shared_buffers',
  'max_replication_slots',
  'wal_keep_size',
  'max_slot_wal_keep_size',
  'archive_mode',
  'archive_command',
  'archive_library',
  'synchronous_commit',
  'fsync',
  'full_page_writes',
  'ssl',
] as const;

/** The settings that the checks read from the server. */
export const checkedSettings: readonly string[] = [
  ...settingsEqualOnAllNodes,
  'restore_command',
  'max_wal_size',
  'wal_segment_size',
  'wal_sender_timeout',
  'restart_after_crash',
  'recovery_min_apply_delay',
  'default_transaction_read_only',
  'synchronous_standby_names',
  'primary_slot_name',
  'ssl_cert_file',
  'data_checksums',
  'listen_addresses',
  'wal_receiver_timeout',
  'archive_timeout',
];

/**
 * The settings that the agent controls, and that no other configuration file is allowed to set. The agent writes some
 * into recovery.conf and rep_mode.conf; the others must stay empty.
 */
export const agentSettings: readonly string[] = [
  'recovery_target',
  'recovery_target_lsn',
  'recovery_target_name',
  'recovery_target_time',
  'recovery_target_xid',
  'promote_trigger_file',
  'primary_conninfo',
  'primary_slot_name',
  'restore_command',
  'recovery_min_apply_delay',
  'synchronous_standby_names',
];
