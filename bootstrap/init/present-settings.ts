// Selects the settings of a running server that cfha's own configuration file, cfha.conf, would change.
// `cfha init --from-cluster` writes the current values of these settings into the region file, so that `cfha adopt`
// does not change them.
import { getOwn } from '../../lib/own-property.ts';
import { parseConfigText } from '../../lib/postgres/settings/config-text.ts';
import { formatServerSettings } from '../server/server-settings.ts';
import { findSettingProblems } from '../../region/file/consistency/settings.ts';
import { regionFileSchema } from '../../region/file/schema.ts';
import { settingsSchema } from '../../region/file/schema/settings.ts';
import { buildRegionFile, exampleAnswers } from './answers/questions.ts';

type Settings = Readonly<Record<string, string>>;

/**
 * Returns each setting for which cfha.conf has a default and the running server has another value. postgres.port has
 * the port.
 */
function listDifferences(present: Settings): readonly Readonly<{ name: string; now: string; own: string }>[] {
  // cfha's default settings are the same for all regions.
  const written = parseConfigText(
    formatServerSettings(regionFileSchema.parse(buildRegionFile(exampleAnswers)), { home: '' }),
  );
  return written
    .map(({ name, value }) => ({ name, now: getOwn(present, name) ?? value, own: value }))
    .filter(({ name, now, own }) => now !== own && name !== 'port');
}

/** Returns the differing settings that `postgres.settings` allows. `present`: the server's settings in force. */
export function selectSettingsToPreserve(present: Settings, nodes: number): Settings {
  const kept = listDifferences(present).filter(({ name, now }) => isAllowedInRegionFile(name, now, nodes));
  return Object.fromEntries(kept.map(({ name, now }) => [name, now]));
}

/** Returns a comment for each differing setting: what cfha would choose, or that a region cannot keep the value. */
export function listSettingNotes(present: Settings, nodes: number): readonly string[] {
  return listDifferences(present).map(({ name, now, own }) =>
    isAllowedInRegionFile(name, now, nodes)
      ? `postgres.settings keeps ${name}. Remove it there to get cfha’s default, ${own}.`
      : `A region cannot keep ${name} = ${JSON.stringify(now)}: cfha adopt sets ${own}.`,
  );
}

function isAllowedInRegionFile(name: string, value: string, nodes: number): boolean {
  const settings = { [name]: value };
  return settingsSchema.safeParse(settings).success && findSettingProblems({ settings }, false, nodes).length === 0;
}
