// Derives the settings of a second server (confinement.ts) from its data. The settings must fit whatever the data and
// their WAL contain, and the server must fit into the memory beside a live one.
import type { Result } from '../../host/processes/exec.ts';
import { getOwn } from '../../own-property.ts';
import { quoteConfigValue } from '../settings/config-text.ts';
import { parseIntegerSetting, parsePrimaryLimits } from '../settings/standby-limits.ts';
import { megabyte } from '../../units/size.ts';
import { parseControlData } from '../data/controldata.ts';

export type ServerSettings = Readonly<Record<string, string | number>>;

export type SecondServerFacts = {
  /** The major version of the programs that run the server. */
  readonly major: number;
  /** The output of pg_controldata for the data. */
  readonly control: Result;
  /** The settings in the data's own configuration files, by name; empty if there are no such files. */
  readonly configured: Readonly<Record<string, string>>;
  /**
   * The number of relations in the largest database, or more. pg_dump and pg_upgrade lock them all in one transaction.
   */
  readonly relations?: number;
};

/**
 * The settings that decide whether the data can be read at all. The settings of extensions, whose names have a dot,
 * count as well.
 */
export const inheritedNames = [
  'shared_preload_libraries',
  'dynamic_library_path',
  'extension_control_path',
  'max_stack_depth',
];

/**
 * The least number of prepared transactions and of replication origins. WAL can need more than the data had at their
 * last checkpoint.
 */
export const leastSlots = 1000;

/**
 * Returns the settings of a second server. Preloaded libraries are loaded, because extensions and their WAL records
 * need them. With `max_worker_processes = 0`, none of their background jobs runs, and no subscription. A server that is
 * no standby writes its limits into pg_control. Data that must start as a hot standby afterwards need one more run with
 * the limits that they had.
 */
export function deriveSecondServerSettings(facts: SecondServerFacts): ServerSettings {
  const { major, control, configured, relations = 0 } = facts;
  const limits = parsePrimaryLimits(control);
  const atLeast = (least: number, name: string): number =>
    Math.max(least, parseIntegerSetting(getOwn(configured, name) ?? '') ?? 0);
  const connections = Math.max(limits.max_connections, 25);
  const prepared = atLeast(Math.max(leastSlots, limits.max_prepared_transactions), 'max_prepared_transactions');
  // The lock table has max_locks_per_transaction entries for each connection and for each prepared transaction.
  const locks = Math.ceil((2 * relations) / (connections + prepared));
  const isInherited = ([name]: readonly [string, string]): boolean =>
    name.includes('.') || inheritedNames.includes(name);
  return {
    ...Object.fromEntries(Object.entries(configured).filter(isInherited)),
    ...raiseWalSizes(parseControlData(control).segmentBytes),
    max_connections: connections,
    max_locks_per_transaction: Math.max(limits.max_locks_per_transaction, locks),
    max_prepared_transactions: prepared,
    max_replication_slots: atLeast(leastSlots, 'max_replication_slots'),
    ...(major < 18 ? {} : { max_active_replication_origins: atLeast(leastSlots, 'max_active_replication_origins') }),
    // With `off`, the server would erase the commit timestamps. A lower wal_level would refuse or invalidate logical
    // slots.
    track_commit_timestamp: readControlSetting(control, 'track_commit_timestamp') ?? 'off',
    wal_level: readControlSetting(control, 'wal_level') === 'logical' ? 'logical' : 'replica',
    wal_log_hints: 'on',
    max_worker_processes: 0,
    max_logical_replication_workers: 0,
    autovacuum: 'off',
    hot_standby: 'off',
    shared_buffers: '128MB',
    huge_pages: 'off',
    listen_addresses: '',
    ssl: 'off',
  };
}

/** PostgreSQL's defaults, in megabytes. No server starts unless each of these sizes holds two WAL segments. */
export const walSizeDefaults = { min_wal_size: 80, max_wal_size: 1024 } as const;

/** Returns the sizes of the WAL whose defaults are too small for these segments. */
export function raiseWalSizes(segmentBytes: number): Readonly<Record<string, string>> {
  const least = (2 * segmentBytes) / megabyte;
  const tooSmall = Object.entries(walSizeDefaults).filter(([, size]) => size < least);
  return Object.fromEntries(tooSmall.map(([name]) => [name, `${least}MB`]));
}

const readControlSetting = ({ stdout }: Result, name: string): string | undefined =>
  new RegExp(`^${name} setting: +(\\w+)$`, 'm').exec(stdout)?.[1];

export function formatSettings(settings: ServerSettings): string {
  return Object.entries(settings)
    .map(([name, value]) => `${name} = ${quoteConfigValue(String(value))}\n`)
    .join('');
}
