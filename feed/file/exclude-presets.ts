// Lists of tables that are not replicated to the global database. A list may name tables that a region does not have.

const dialogsAndServices = [
  'dialog_fields',
  'dialog_groups',
  'dialog_tabs',
  'dialogs',
  'services',
  'service_resources',
  'service_templates',
  'service_template_catalogs',
];

const twoDigitHours = Array.from({ length: 24 }, (_, hour) => String(hour).padStart(2, '0'));

/**
 * The tables that ManageIQ excludes from its publication `miq`: state of appliances, queues, metrics, policies, reports
 * and automation.
 * https://github.com/ManageIQ/manageiq/blob/master/config/replication_exclude_tables.yml
 */
const manageiq = [
  'ar_internal_metadata',
  'schema_migrations',
  'repl_events',
  'repl_monitor',
  'repl_nodes',
  'assigned_server_roles',
  'server_roles',
  'miq_workers',
  'miq_worker_types',
  'miq_queue',
  'miq_tasks',
  'jobs',
  'sessions',
  'log_files',
  'file_depots',
  'database_backups',
  'binary_blobs',
  'binary_blob_parts',
  'external_urls',
  'audit_events',
  'event_logs',
  'notifications',
  'notification_recipients',
  'notification_types',
  'scan_items',
  'metrics_base',
  ...twoDigitHours.map((hour) => `metrics_${hour}`),
  'vim_performance_states',
  'vmdb_databases',
  'vmdb_database_metrics',
  'vmdb_indexes',
  'vmdb_metrics',
  'vmdb_tables',
  'miq_databases',
  'chargeable_fields',
  'currencies',
  'chargeback_rates',
  'chargeback_rate_details',
  'chargeback_rate_detail_measures',
  'chargeback_rate_detail_currencies',
  'conditions',
  'conditions_miq_policies',
  'miq_policies',
  'miq_policy_contents',
  'miq_actions',
  'miq_sets',
  'miq_alerts',
  'miq_alert_statuses',
  'miq_event_definitions',
  'miq_schedules',
  'miq_enterprises',
  'miq_globals',
  ...['classes', 'fields', 'instances', 'methods', 'namespaces', 'values', 'workspaces'].map(
    (part) => `miq_ae_${part}`,
  ),
  'miq_product_features',
  'miq_roles_features',
  'miq_user_roles',
  'custom_buttons',
  'customization_specs',
  'miq_reports',
  'miq_report_results',
  'miq_report_result_details',
  'miq_searches',
  'miq_shortcuts',
  'miq_widgets',
  'miq_widget_contents',
];

export const excludePresets = {
  manageiq,
  /**
   * The tables that Red Hat's CloudForms guide (docs/internals/reference-architecture.md) excludes in both regions of
   * its section 5.2.
   */
  cloudforms: [...dialogsAndServices, 'miq_shortcuts'],
  /** The tables that section 5.3 of Red Hat's CloudForms guide excludes for a region behind a slow network link. */
  'cloudforms-far': [...dialogsAndServices, 'advanced_settings'],
} as const satisfies Readonly<Record<string, readonly string[]>>;

export type ExcludePreset = keyof typeof excludePresets;
export const excludePresetNames = [
  'manageiq',
  'cloudforms',
  'cloudforms-far',
] as const satisfies readonly ExcludePreset[];
