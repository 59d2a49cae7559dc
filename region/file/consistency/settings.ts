// Checks `postgres.settings`. Refuses values that break replication, crash safety or the next start, and settings that
// other keys of the region file determine.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { parseMemorySetting } from '../../../lib/postgres/settings/memory.ts';
import { parseIntegerSetting } from '../../../lib/postgres/settings/standby-limits.ts';
import { megabyte } from '../../../lib/units/size.ts';
import { toMapping, type UntypedMapping } from './untyped-values.ts';
import { isTrueSetting } from '../../../lib/postgres/settings/config-text.ts';

/** A check of one setting's value. `expected`: the text of the problem if `fits` returns false. */
type SettingRule = { readonly fits: (value: string) => boolean; readonly expected: string };

// A value that is not a number passes here, because PostgreSQL itself refuses it.
const isAtLeast = (least: number) => (value: string) => (parseIntegerSetting(value) ?? least) >= least;

/**
 * Whether a size is at least two WAL segments of 16 MB. A reload of PostgreSQL accepts a smaller size, but the next
 * start fails.
 */
const isAtLeastTwoWalSegments = (value: string): boolean =>
  (parseMemorySetting(value, megabyte) ?? Infinity) >= 2 * 16 * megabyte;
const walSizeRule: SettingRule = {
  fits: isAtLeastTwoWalSegments,
  expected: 'at least 32MB: the server does not start with less',
};

const generalRules: Readonly<Record<string, SettingRule>> = {
  wal_level: { fits: (value) => /^(replica|logical)$/i.test(value), expected: 'replica or logical: standbys need it' },
  min_wal_size: walSizeRule,
  max_wal_size: walSizeRule,
  fsync: { fits: isTrueSetting, expected: 'on: without it a crash damages the data' },
  full_page_writes: { fits: isTrueSetting, expected: 'on: without it a crash damages the data' },
};

/**
 * Returns the lower limits of max_wal_senders and max_replication_slots. All standbys may be cloned at once. Each base
 * backup needs two WAL senders, and a temporary slot beside the standby's own slot. By that count a region of three
 * nodes would need four slots. The lower limit for such a region is still three, so that region files which cfha 0.9.0
 * accepted stay valid.
 */
function buildSenderAndSlotRules(nodes: number): Readonly<Record<string, SettingRule>> {
  const senders = Math.max(5, 2 * (nodes - 1));
  const slots = nodes > 3 ? 2 * (nodes - 1) : 3;
  return {
    max_wal_senders: { fits: isAtLeast(senders), expected: `at least ${senders}: standbys and base backups need them` },
    max_replication_slots: { fits: isAtLeast(slots), expected: `at least ${slots}: standbys need them` },
  };
}

/** The settings that `logical_slots: synchronised` requires. */
const slotSyncRules: Readonly<Record<string, SettingRule>> = {
  wal_level: {
    fits: (value) => /^logical$/i.test(value),
    expected: 'logical: postgres.replication.logical_slots needs it',
  },
  hot_standby_feedback: { fits: isTrueSetting, expected: 'on: postgres.replication.logical_slots needs it' },
};

/**
 * Refuses settings for the name and rotation of the log file, because with `rotate: logrotate` cfha determines these
 * settings.
 */
const logrotateSettingRule: SettingRule = {
  fits: () => false,
  expected: 'nothing, or postgres.log.rotate: postgresql',
};
const logrotateRules: Readonly<Record<string, SettingRule>> = {
  logging_collector: logrotateSettingRule,
  log_directory: logrotateSettingRule,
  log_filename: logrotateSettingRule,
  log_rotation_age: logrotateSettingRule,
  log_rotation_size: logrotateSettingRule,
  log_truncate_on_rotation: logrotateSettingRule,
};

/** Returns the rules that refuse the settings which the keys of `postgres.log` determine. */
function buildLogRules(log: UntypedMapping): Readonly<Record<string, SettingRule>> {
  const refuse = (key: string, names: readonly string[]) => {
    const rule: SettingRule = { fits: () => false, expected: `nothing: postgres.log.${key} determines this setting` };
    return getOwn(log, key) === undefined ? {} : Object.fromEntries(names.map((name) => [name, rule]));
  };
  return {
    ...(log['rotate'] === 'logrotate' ? logrotateRules : {}),
    ...refuse('group', ['logging_collector', 'log_directory', 'log_file_mode']),
    ...refuse('syslog', ['log_destination', 'syslog_facility']),
  };
}

const tlsSettingRule: SettingRule = { fits: () => false, expected: 'nothing: tls determines this setting' };
const rulesWithTls: Readonly<Record<string, SettingRule>> = {
  ssl: tlsSettingRule,
  ssl_cert_file: tlsSettingRule,
  ssl_key_file: tlsSettingRule,
};
/**
 * Refuses `ssl: on` in a region without certificates. A reload of PostgreSQL accepts that setting, but the next start
 * fails.
 */
const rulesWithoutTls: Readonly<Record<string, SettingRule>> = {
  ssl: { fits: (value) => !isTrueSetting(value), expected: 'off, or the key tls, which installs certificates' },
};

/**
 * Returns a setting's value as text; undefined for a list or a mapping. The validation against `regionFileSchema`
 * reports those types.
 */
function toScalarText(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : undefined;
}

export function findSettingProblems(postgres: UntypedMapping, isEncrypted: boolean, nodes: number): Problem[] {
  const settings = toMapping(postgres['settings']);
  const applied = {
    ...generalRules,
    ...buildSenderAndSlotRules(nodes),
    ...(toMapping(postgres['replication'])['logical_slots'] === 'synchronised' ? slotSyncRules : {}),
    ...buildLogRules(toMapping(postgres['log'])),
    ...(isEncrypted ? rulesWithTls : settings['ssl_cert_file'] === undefined ? rulesWithoutTls : {}),
  };
  const wrong = Object.entries(settings).flatMap(([name, value]): Problem[] => {
    const rule = getOwn(applied, name);
    const given = toScalarText(value);
    if (rule === undefined || given === undefined || rule.fits(given)) return [];
    return [{ path: `postgres.settings.${name}`, given, expected: rule.expected }];
  });
  return [...wrong, ...findReservedConnectionProblems(settings)];
}

/**
 * Checks that max_connections is higher than the number of reserved connections. PostgreSQL does not start if all
 * connections are reserved.
 */
function findReservedConnectionProblems(settings: UntypedMapping): Problem[] {
  const valueOf = (name: string, otherwise: number) =>
    parseIntegerSetting(toScalarText(getOwn(settings, name)) ?? '') ?? otherwise;
  const reserved = valueOf('superuser_reserved_connections', 3) + valueOf('reserved_connections', 0);
  const connections = valueOf('max_connections', 100);
  if (reserved < connections) return [];
  const name = settings['max_connections'] === undefined ? 'superuser_reserved_connections' : 'max_connections';
  const given = `max_connections ${String(connections)}, of which ${String(reserved)} are reserved`;
  return [{ path: `postgres.settings.${name}`, given, expected: 'more connections than are reserved' }];
}
