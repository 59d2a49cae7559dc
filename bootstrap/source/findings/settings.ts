// Findings about the settings of the source server (`postgres.source`): which ones can go into `postgres.settings`, and
// why the others cannot.
import { parseConfigText } from '../../../lib/postgres/settings/config-text.ts';
import { maybeSecret } from '../../../region/file/public-file.ts';
import type { RegionContext } from '../../context.ts';
import { formatServerSettings } from '../../files/server-settings.ts';
import { listLibraries, type SettingCheckResult } from '../../look/setting-test.ts';
import type { Message } from '../../../region/messages.ts';
import { reservedSettings, settingsSchema } from '../../../region/file/schema/settings.ts';

type Settings = Readonly<Record<string, string>>;

/** Settings that PostgreSQL has removed since 9.2, each with the setting that took over its task. */
const successorsByRemovedSetting = new Map([
  ['checkpoint_segments', 'max_wal_size'],
  ['force_parallel_mode', 'debug_parallel_query'],
  ['min_parallel_relation_size', 'min_parallel_table_scan_size'],
  ['unix_socket_directory', 'unix_socket_directories'],
  ['wal_keep_segments', 'wal_keep_size'],
]);

/**
 * Returns the region-file key or the program that determines a setting; undefined if an administrator is free to set
 * it.
 */
const findSettingOwner = (name: string): string | undefined =>
  /^ssl(_\w+_file)?$/.test(name) ? 'tls' : new Map(Object.entries(reservedSettings)).get(name)?.split(':')[0];

/** Whether a setting may be printed, and passed on a command line. */
export const isPrintable = (name: string, value: string): boolean =>
  settingsSchema.safeParse({ [name]: value }).success && !maybeSecret(name, value) && !/\p{Cc}/u.test(value);

const listSettingsNotInRegionFile = ({ spec }: RegionContext, settings: Settings) =>
  Object.entries(settings).filter(([name]) => !Object.hasOwn(spec.postgres.settings, name));

/**
 * Returns the source server's settings that bootstrap tries with each node's PostgreSQL: those that `postgres.settings`
 * allows and does not have yet.
 */
export function selectSettingsToTest(context: RegionContext, settings: Settings): Settings {
  return Object.fromEntries(
    listSettingsNotInRegionFile(context, settings).filter(
      ([name, value]) => !findSettingOwner(name) && isPrintable(name, value),
    ),
  );
}

/** Returns why the nodes cannot use a setting that they have tested; undefined if they can. */
function findRefusal(name: string, value: string, checks: readonly SettingCheckResult[]): string | undefined {
  const error = checks.flatMap(({ refused }) => refused).find((one) => one.name === name)?.error;
  if (error?.startsWith('unrecognized configuration parameter') === true)
    return successorsByRemovedSetting.has(name)
      ? `replaced by ${successorsByRemovedSetting.get(name) ?? ''}`
      : 'removed';
  const missing = checks.flatMap(({ missingLibraries }) => missingLibraries);
  const lacksLibrary = listLibraries({ [name]: value }).some((one) => missing.includes(one));
  return lacksLibrary ? 'a library is missing' : error;
}

/**
 * Returns up to three notes about the source's settings: those that the region can use, those that are refused, and
 * those that cfha sets. `checks`: each node's test results for the settings from `selectSettingsToTest`.
 */
export function listSourceSettingNotes(
  context: RegionContext,
  settings: Settings,
  checks: readonly SettingCheckResult[],
): Message[] {
  const defaults = parseConfigText(formatServerSettings(context.spec, context.layout));
  const sort = ([name, value]: readonly [string, string]): readonly [group: string, text: string] => {
    const owner = findSettingOwner(name);
    if (owner !== undefined) return ['owned', `${name} (${owner})`];
    if (!isPrintable(name, value)) return ['refused', `${name} (its value is not printed)`];
    const refusal = findRefusal(name, value, checks);
    if (refusal !== undefined) return ['refused', `${name} = ${value} (${refusal})`];
    const own = defaults.find((one) => one.name === name);
    if (own === undefined) return ['usable', `    ${name}: ${JSON.stringify(value)}`];
    return [own.value === value ? 'same' : 'owned', `${name} = ${value} (cfha’s default is ${own.value})`];
  };
  const sorted = listSettingsNotInRegionFile(context, settings)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(sort);
  const join = (group: string, by: string) => sorted.flatMap(([is, text]) => (is === group ? text : [])).join(by);
  const version = String(context.layout.version);
  const notes = [
    { code: 'SOURCE_SETTINGS', settings: `\n${join('usable', '\n')}\n` },
    { code: 'SOURCE_SETTINGS_REFUSED', version, settings: join('refused', '; ') },
    { code: 'SOURCE_SETTINGS_OWNED', settings: join('owned', '; ') },
  ] as const;
  return notes.filter((note) => note.settings.trim() !== '');
}
