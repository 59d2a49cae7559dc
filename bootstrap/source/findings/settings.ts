// Selects the settings of the source server (`postgres.source`) that each node tests.
import { maybeSecret } from '../../../region/file/public-file.ts';
import type { RegionContext } from '../../context.ts';
import { reservedSettings, settingsSchema } from '../../../region/file/schema/settings.ts';

type Settings = Readonly<Record<string, string>>;

/** Whether a key of the region file, or cfha itself, determines a setting. */
const isDetermined = (name: string): boolean => /^ssl(_\w+_file)?$/.test(name) || Object.hasOwn(reservedSettings, name);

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
      ([name, value]) => !isDetermined(name) && isPrintable(name, value),
    ),
  );
}
