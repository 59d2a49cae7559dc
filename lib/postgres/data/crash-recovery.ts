// Derives the settings of a crash recovery (lib/node/data/single-user-recovery.ts) from a stopped server's files.
// docs/decisions/0036.
import { join } from 'node:path';
import { readBoundedText } from '../../host/files/bounded-read.ts';
import { isDirectory, listDirectory } from '../../host/files/disk.ts';
import { limits } from '../../limits.ts';
import { deriveSecondServerSettings, type ServerSettings } from '../second-server/settings.ts';
import { parseServerOptions, readConfigFiles } from '../settings/config-files.ts';
import { parseIntegerSetting, parsePrimaryLimits, standbyLimitNames } from '../settings/standby-limits.ts';

/** A stopped server. `config`: the path of postgresql.conf. `options`: the options with which it is started. */
export type ConfiguredData = { readonly data: string; readonly config: string; readonly options?: string };

/**
 * Returns the values with which a server would start, by name. Call it as the service user. Throws
 * `UnreadableSettings`.
 */
export function readConfiguredValues({ data, config, options = '' }: ConfiguredData): Readonly<Record<string, string>> {
  const files = readConfigFiles(config, data, {
    read: (file) => readBoundedText(file, limits.nodeTextFile.max),
    list: (directory) => listDirectory(directory).filter((name) => !isDirectory(join(directory, name))),
  });
  const all = Object.entries({ ...files, ...parseServerOptions(options, 'the start options') });
  return Object.fromEntries(all.map(([name, { value }]) => [name, value]));
}

/**
 * Returns the settings of a crash recovery. If no rewind follows, the data start as a standby again, and may be
 * promoted. So the settings that pg_control records stay as a normal start would set them. The recovery's checkpoints
 * remove no WAL, because pg_rewind reads it.
 */
export function deriveCrashRecoverySettings(facts: Parameters<typeof deriveSecondServerSettings>[0]): ServerSettings {
  const { major, control, configured } = facts;
  const ofPrimary = parsePrimaryLimits(control);
  const kept = standbyLimitNames.map(
    (name) => [name, Math.max(ofPrimary[name], parseIntegerSetting(configured[name] ?? '') ?? 0)] as const,
  );
  return {
    ...deriveSecondServerSettings(facts),
    ...Object.fromEntries(kept),
    wal_log_hints: /^wal_log_hints setting: +on$/m.test(control.stdout) ? 'on' : 'off',
    // With `off`, a segment that the recovery fills would not be marked for the archive. A single-user server runs no
    // archive_command.
    archive_mode: configured['archive_mode'] ?? 'off',
    ...(major < 13 ? { wal_keep_segments: 2e9 } : { wal_keep_size: 2e9, max_slot_wal_keep_size: -1 }),
  };
}
