// Creates the content of cfha.conf, which has PostgreSQL's settings for a region.
import { findWalArchive, formatArchiveSettings } from '../backup/archive/files.ts';
import { quoteConfigValue, parseConfigText } from '../../lib/postgres/settings/config-text.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { formatMemorySettings } from './memory/settings.ts';
import { manageiqSizes } from '../../region/file/manageiq.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { formatLogShippingSettings, logSettings } from './server-log.ts';
import { formatTlsSettings } from './tls.ts';

/** Returns the first line of cfha.conf. Bootstrap recognises the data directory of a region by this line. */
const formatRegionMarkerLine = (spec: RegionSpec): string => `# cfha region ${spec.region}`;

/** Returns the name in the first line of cfha.conf, also if an editor has added a byte order mark or blanks. */
export const parseRegionName = (text: string): string | undefined => /^[^#\n]*# cfha region (\S*)/.exec(text)?.[1];

/** The line of cfha.conf after which `postgres.settings` follow. */
export const chosenSettingsHeading = '# postgres.settings of the region file.';

/**
 * Returns cfha.conf, which postgresql.conf includes. A setting in `postgres.settings` replaces cfha's default for that
 * setting.
 */
export function formatServerSettings(spec: RegionSpec, layout: Pick<NodeLayout, 'home' | 'hasSyncfs'>): string {
  const settings = Object.entries(spec.postgres.settings);
  const isReplaced = (line: string) => settings.some(([name]) => line.startsWith(`${name} = `));
  const own = formatBaseSettings(spec, layout)
    .split('\n')
    .filter((line) => !isReplaced(line));
  if (settings.length === 0) return own.join('\n');
  const lines = settings.map(([name, value]) => `${name} = ${quoteConfigValue(value)}\n`);
  return `${own.join('\n')}\n${chosenSettingsHeading}\n${lines.join('')}`;
}

/** Returns the lines that cfha itself writes into cfha.conf, before `postgres.settings` is applied. */
function formatBaseSettings(spec: RegionSpec, layout: Pick<NodeLayout, 'home' | 'hasSyncfs'>): string {
  const sizes = spec.postgres.application === 'manageiq' ? manageiqSizes : '';
  return `${formatRegionMarkerLine(spec)}
# Written by cfha bootstrap: change postgres.settings of the region file, not this file.
listen_addresses = '*'
port = ${String(spec.postgres.port)}
password_encryption = 'scram-sha-256'

# Replication. wal_keep_size: WAL that a standby may be behind without a new base backup.
# max_slot_wal_keep_size: WAL that a replication slot may retain before it is invalidated: a full disk stops the server.
# wal_log_hints: with it (or checksums) a former primary can be rewound instead of cloned.
wal_level = ${usesSlotSync(spec) ? 'logical' : 'replica'}
hot_standby = on
max_wal_senders = 10
max_replication_slots = 10
wal_keep_size = '1GB'
max_slot_wal_keep_size = '4GB'
wal_log_hints = on

# After a switchover a standby is still connected to the former primary. The standby notices this at its next status report, by default
# after 10 s, and reconnects after 5 s.
wal_receiver_status_interval = '1s'
wal_retrieve_retry_interval = '1s'
# In synchronous mode commits wait until a standby that does not answer is disconnected.
wal_sender_timeout = '15s'

${formatCrashSettings(spec)}${layout.hasSyncfs === true ? syncfsSettings : ''}${formatMemorySettings(spec)}${sizes}${formatSlotSettings(spec)}${logSettings[spec.postgres.log.rotate]}${formatLogShippingSettings(spec)}${formatArchiveSettings(spec)}${formatArchiveTimeout(spec)}${formatBackupSettings(spec)}${formatTlsSettings(spec, layout)}`;
}

/** Whether standbys synchronise the primary's logical replication slots (PostgreSQL 17). */
export function usesSlotSync(spec: RegionSpec): boolean {
  return spec.postgres.replication.logical_slots === 'synchronised';
}

function formatSlotSettings(spec: RegionSpec): string {
  if (!usesSlotSync(spec)) return '';
  return `# Standbys synchronise logical slots with failover = true. hot_standby_feedback: vacuum keeps the rows that the slots need.
sync_replication_slots = on
hot_standby_feedback = on

`;
}

function formatCrashSettings({ postgres }: RegionSpec): string {
  if (postgres.replication.mode !== 'sync') return '';
  return `# A restart in place would show commits that no standby has, and that a failover would then lose.
restart_after_crash = off

`;
}

const syncfsSettings = `# A crash recovery would otherwise flush each file, which takes minutes with many tables.
recovery_init_sync_method = syncfs

`;

/** A segment that ends early keeps its 16 MB unless it is compressed. */
function formatArchiveTimeout(spec: RegionSpec): string {
  const archive = findWalArchive(spec);
  if (archive === undefined) return '';
  const isCompressed = archive.by === 'repository' || (archive.by === 'cfha' && archive.compression === 'zstd');
  return `# The archive lacks at most this time.\narchive_timeout = '${isCompressed ? '1min' : '5min'}'\n`;
}

function formatBackupSettings({ backup, pair, postgres: { archive, version = 0 } }: RegionSpec): string {
  const isIncremental = backup !== undefined && (pair ?? archive?.directory) !== undefined && version >= 17;
  return isIncremental ? '# For incremental backups.\nsummarize_wal = on\n' : '';
}

/** Returns the values of a configuration file, by their names. */
export function parseValues(text: string): ReadonlyMap<string, string> {
  return new Map(parseConfigText(text).map(({ name, value }) => [name, value]));
}
