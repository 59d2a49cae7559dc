// Reads /etc/cfha/wal.conf: the archive's directory, compression and retention times. Each line has the form
// `key = value`, and # starts a comment. Every archive_command reads the file, so the format must be fast to parse.
import { decodeSavedText, hiddenCharacter, revealHiddenCharacters } from '../../lib/host/files/saved-text.ts';
import { getErrorCode } from '../../lib/host/system-error.ts';
import { limits } from '../../lib/limits.ts';
import { getOwn } from '../../lib/own-property.ts';
import { parseDurationIn } from '../../lib/units/duration.ts';
import { compressions, parseCompression, type Compression } from '../../meta/wal/archive.ts';
import { readWithinLimit, type FileSystem } from './disk.ts';
import { ExpectedError } from './outcome.ts';

export type WalSettings = {
  readonly directory: string | undefined;
  /** How new segments are stored. */
  readonly compression: Compression;
  /** For how many days the archive retains every WAL segment, even if no standby or slot needs the segment. */
  readonly keepDays: number;
  /**
   * For how many days the archive retains the WAL of a standby that is down. On a standby, the hourly `cfha wal prune`
   * only writes a file into the archive, which names the oldest WAL that this standby needs. The primary retains that
   * WAL until the file is `standbyDays` old.
   */
  readonly standbyDays: number;
  /** The data directory, whose postmaster.pid has the server's socket and port. */
  readonly data: string | undefined;
  /** The service user, who also owns the archive. */
  readonly user: string;
};

export const settingsFile = '/etc/cfha/wal.conf';

export const defaultSettings: WalSettings = {
  directory: undefined,
  compression: 'none',
  keepDays: 3,
  standbyDays: 7,
  data: undefined,
  user: 'postgres',
};

type ValueParser = (value: string) => string | number | undefined;
const parsePath: ValueParser = (value) => (value.startsWith('/') ? value : undefined);
const parseDays: ValueParser = (value) => {
  const days = parseDurationIn('days', value) ?? 0;
  return Number.isInteger(days) && days >= 1 && days <= 9999 ? days : undefined;
};

const settingReaders: Readonly<Record<keyof WalSettings, { read: ValueParser; expects: string }>> = {
  directory: { read: parsePath, expects: 'an absolute path' },
  keepDays: { read: parseDays, expects: 'a whole number of days from 1 to 9999' },
  standbyDays: { read: parseDays, expects: 'a whole number of days from 1 to 9999' },
  data: { read: parsePath, expects: 'an absolute path' },
  user: { read: (value) => (/^[a-z_][a-z0-9_.-]*$/.test(value) ? value : undefined), expects: 'a user’s name' },
  compression: { read: parseCompression, expects: compressions.join(' or ') },
};

/**
 * Only a missing file gives the defaults. An unreadable one is an error, because it may ask to retain WAL for longer.
 */
export function readWalSettings(disk: FileSystem): WalSettings {
  try {
    return parseWalSettings(decodeSavedText(readWithinLimit(disk, settingsFile, limits.configFile)));
  } catch (error) {
    const code = getErrorCode(error);
    if (code === 'ENOENT') return defaultSettings;
    throw code === undefined ? error : new ExpectedError(`${settingsFile} cannot be read (${code})`);
  }
}

/** Returns the settings in the text of the file. Throws `ExpectedError` with the number of an invalid line. */
export function parseWalSettings(text: string): WalSettings {
  const lines = text.split('\n').map((line) => line.replace(/(^|\s)#.*$/s, '').trim());
  const found = lines.flatMap((line, n) => (line === '' ? [] : [parseSettingLine(line, n + 1)]));
  return { ...defaultSettings, ...(Object.fromEntries(found) as Partial<WalSettings>) };
}

function parseSettingLine(line: string, number: number): readonly [string, string | number] {
  const [, key = '', value = ''] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
  const reader = getOwn(settingReaders, key);
  const read = hiddenCharacter.test(value) ? undefined : reader?.read(value.replace(/^(['"])(.*)\1$/, '$2'));
  if (read !== undefined) return [key, read];
  const expected =
    reader === undefined ? `one of ${Object.keys(settingReaders).join(', ')}` : `${key} = ${reader.expects}`;
  throw new ExpectedError(
    `${settingsFile}, line ${number}: "${revealHiddenCharacters(line.slice(0, 60))}" is not ${expected}`,
  );
}
