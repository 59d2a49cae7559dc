// What the preflight knows about a database before cfha takes it over, whatever its source.
import { parseAmount, spellSetting, type SettingType } from '../../../lib/postgres/settings/values.ts';
import { agentFilePattern } from '../../../meta/agent-names.ts';
import type { ServerUse } from './server-use.ts';

/** Values by the names of their settings, in lower case. */
export type Values = ReadonlyMap<string, string>;

/** `fallback`: the value if nothing sets one. */
export type Definitions = ReadonlyMap<
  string,
  SettingType & { readonly fallback: string; readonly needsRestart: boolean }
>;

export type FormerServer = {
  /** The settings of the server's version. */
  readonly definitions: Definitions;
  /** All values in force that are known, defaults included. */
  readonly inForce: Values;
  /** False if the source hides a part of its settings. */
  readonly isComplete: boolean;
  /** The values that the source hands on, before cfha's rules apply. */
  readonly configured: Values;
  /** The names in postgresql.auto.conf. */
  readonly altered: readonly string[];
  /** Whether postgresql.conf is outside the data directory. */
  readonly isConfigOutside: boolean;
  readonly use: ServerUse;
};

export const selectValues = (values: Values, isWanted: (name: string, value: string) => boolean): Values =>
  new Map([...values].filter(([name, value]) => isWanted(name, value)));

/** Whether a resource agent writes this configuration file. */
export const isAgentFile = (path: string): boolean => new RegExp(agentFilePattern).test(path);

/** initdb chooses these for its host, and they change the results of queries. So their defaults move too. */
const resultNames = ['timezone', 'datestyle', 'lc_monetary', 'lc_numeric', 'lc_time', 'default_text_search_config'];

/** Returns the settings that a dump carries. The values have units, because those of a setting differ between versions. */
export function selectMovedSettings({ inForce, configured, definitions }: FormerServer): Values {
  const moved = new Map([...selectValues(inForce, (name) => resultNames.includes(name)), ...configured]);
  // The new instance has segments of 16 MB, and does not start unless these sizes hold two of them.
  const fitsNewSegments = ([name, value]: readonly [string, string]): boolean => {
    const unit = definitions.get(name)?.unit ?? 'MB';
    return !['min_wal_size', 'max_wal_size'].includes(name) || parseAmount(value, unit) >= parseAmount('32MB', unit);
  };
  return new Map(
    [...moved].filter(fitsNewSegments).map(([name, value]) => {
      const definition = definitions.get(name);
      return [name, definition === undefined || definition.unit === '' ? value : spellSetting(name, value, definition)];
    }),
  );
}
