// Declares the region-file key `postgres.settings`, and refuses settings that cfha or the resource agent determines.
// During the preflight, the installed PostgreSQL checks the names and values of all other settings.
import * as z from 'zod';
import { valueMap, scalarWith } from '../../../lib/config-file/values.ts';
import { getOwn } from '../../../lib/own-property.ts';

/**
 * The settings that `postgres.settings` refuses, each with the region-file key or the program that determines its
 * value.
 */
export const reservedSettings: Readonly<Record<string, string>> = {
  port: 'postgres.port',
  listen_addresses: 'cfha: clients connect to the virtual IP, and `firewall` and `postgres.clients` limit the access',
  unix_socket_directories: 'the package of PostgreSQL: the agent connects there',
  data_directory: 'postgres.data',
  config_file: 'postgres.data',
  hba_file: 'postgres.data',
  ident_file: 'postgres.data',
  external_pid_file: 'postgres.data',
  password_encryption: 'cfha: it is scram-sha-256',
  hot_standby: 'cfha: standbys must answer the agent',
  wal_log_hints: 'cfha: without it a former primary cannot be rewound',
  sync_replication_slots: 'postgres.replication.logical_slots',
  synchronized_standby_slots: 'postgres.replication.logical_slots',
  synchronous_standby_names: 'postgres.replication.mode',
  primary_conninfo: 'postgres.replication',
  primary_slot_name: 'agent.parameters.replication_slot_name',
  recovery_min_apply_delay: 'nodes[].replay_delay',
  recovery_target: 'the agent',
  recovery_target_action: 'the agent',
  recovery_target_inclusive: 'the agent',
  recovery_target_lsn: 'the agent',
  recovery_target_name: 'the agent',
  recovery_target_time: 'the agent',
  recovery_target_timeline: 'the agent',
  recovery_target_xid: 'the agent',
  promote_trigger_file: 'the agent',
  archive_mode: 'postgres.archive',
  archive_command: 'postgres.archive.archive_command',
  archive_library: 'postgres.archive',
  restore_command: 'postgres.archive.restore_command',
  archive_cleanup_command: 'agent.parameters.archive_cleanup_command',
  recovery_end_command: 'agent.parameters.recovery_end_command',
};

const reservedNamesPattern = Object.keys(reservedSettings).join('|');
const namePartPattern = '[a-z_][a-z0-9_]*';

const settingName = z
  .string()
  .regex(new RegExp(`^(?!(${reservedNamesPattern})$)${namePartPattern}(\\.${namePartPattern})?$`), {
    error: ({ input }) => {
      const by = getOwn(reservedSettings, String(input).toLowerCase());
      return by === undefined
        ? 'the name of a setting of PostgreSQL, in lower case. A configuration file permits only letters, digits, _ and one dot; set other names with ALTER DATABASE … SET'
        : `nothing: this setting is determined by ${by}`;
    },
  });

/** The settings whose digits count as typed: file modes, which PostgreSQL reads as octal, and names. */
const typedSettings =
  /[._](name|filename|mode|permissions|ident|source|prefix|group|role|database|tablespaces?|path|file|directory)$/;

/**
 * The settings of PostgreSQL and of common extensions. An application's own setting, such as `shop.release`, is a text.
 */
const knownSettings = /^((pg_\w+|auto_explain|auth_delay|pgaudit|cron|timescaledb)\.)?\w+$/;

/**
 * Whether a setting has the number or boolean that YAML sees. So `max_connections: 0100` means 100, where PostgreSQL
 * would read 64, and `True` or `1.0` is no drift. PostgreSQL does not know YAML's own octal form, 0o640.
 */
function isNumberOrBoolean(name: string, typed: string): boolean {
  return knownSettings.test(name) && (!typedSettings.test(name) || /^(true|false|0o)/i.test(typed));
}

export const settingsSchema = valueMap(
  settingName,
  scalarWith({ isNumberOrBoolean }),
  'a mapping of settings of PostgreSQL',
);
