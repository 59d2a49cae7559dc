// What the preset `postgres.application: manageiq` takes from ManageIQ's source. docs/build/manageiq.md lists the
// settings that it omits.

/** The preset's `postgres.settings`, from 01_miq_overrides.conf of https://github.com/ManageIQ/manageiq-appliance. */
export const manageiqSettings = {
  // Each worker process of each ManageIQ appliance has its own database sessions.
  max_connections: 1000,
  tcp_keepalives_idle: 3,
  deadlock_timeout: '5s',
  // ManageIQ copies the tables of each region to one central (global) database by logical replication.
  wal_level: 'logical',
  wal_buffers: '16MB',
  // ManageIQ's queue and metrics tables change all the time.
  autovacuum_naptime: '5min',
  autovacuum_vacuum_scale_factor: 0.05,
  autovacuum_vacuum_threshold: 500,
  autovacuum_analyze_threshold: 500,
  log_autovacuum_min_duration: 0,
  log_min_duration_statement: '5s',
  log_lock_waits: 'on',
} as const;

/**
 * Lines for cfha.conf, with values of the same file. The values are only defaults, so ALTER SYSTEM does not contradict
 * the region file.
 */
export const manageiqSizes = `# The sizes of a ManageIQ appliance. The global database needs a worker for each region, and more for first copies.
max_worker_processes = 15
max_logical_replication_workers = 10
min_wal_size = '1GB'
max_wal_size = '2GB'

`;

/** ManageIQ's config/initializers/postgres_required_versions.rb calls later major versions incompatible. */
export const lastManageiqVersion = 16;

/** The preset's `maintenance.tables`. */
export const manageiqTables = [
  // `:reindex_tables` of ManageIQ's config/settings.yml
  'metrics_*',
  'miq_queue',
  // `:vacuum_tables`
  'binary_blob_parts',
  'binary_blobs',
  'customization_specs',
  'event_logs',
  'event_streams',
  'firewall_rules',
  'hosts',
  'jobs',
  'miq_request_tasks',
  'miq_schedules',
  'miq_scsi_luns',
  'miq_scsi_targets',
  'miq_searches',
  'miq_servers',
  'miq_workers',
  'networks',
  'policy_events',
  'snapshots',
  'storage_files',
  'storages',
  'taggings',
  'vim_performance_states',
  'vms',
  // ManageIQ's purge jobs delete many rows of these too.
  'miq_tasks',
  'sessions',
];
