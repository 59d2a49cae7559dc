// Compares the values in force with the predicted ones. Pure.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { quoteConfigValue } from '../../../lib/postgres/settings/config-text.ts';
import { spellSetting } from '../../../lib/postgres/settings/values.ts';
import type { Message, SettingChange } from '../../../region/messages.ts';
import { maybeSecret } from '../../../region/file/public-file.ts';
import type { Definitions, FormerServer } from './former-server.ts';
import type { NextSettings } from './prediction.ts';

/** `definitions`: the settings of the region's version. */
export type Transition = {
  readonly former: FormerServer;
  readonly next: NextSettings;
  readonly definitions: Definitions;
};

/** The places of the data directory's own files, and what belongs to a session. */
const incomparable =
  /^(data_directory|(config|hba|ident)_file|application_name|transaction_(isolation|read_only|deferrable))$/;

function spell(name: string, value: string | undefined, versions: readonly Definitions[]): string | null {
  const [definition] = versions.flatMap((definitions) => definitions.get(name) ?? []);
  return value === undefined || definition === undefined ? (value ?? null) : spellSetting(name, value, definition);
}

function compare(name: string, { former, next, definitions }: Transition): SettingChange {
  const { fallback, needsRestart = false } = definitions.get(name) ?? {};
  return {
    name,
    before: spell(name, former.inForce.get(name), [former.definitions, definitions]),
    after: spell(name, next.get(name)?.value ?? fallback, [definitions, former.definitions]),
    restart: needsRestart,
  };
}

/**
 * Returns each setting whose value changes. A setting that only one of the two versions has counts only if something
 * sets it.
 */
function listSettingChanges(transition: Transition): readonly SettingChange[] {
  const { inForce, configured } = transition.former;
  return [...new Set([...inForce.keys(), ...transition.next.keys()])]
    .filter((name) => !incomparable.test(name))
    .toSorted()
    .map((name) => compare(name, transition))
    .filter(({ name, before, after }) => before !== after && (after !== null || configured.has(name)));
}

const hidden = '(not printed)';

function hideSecrets({ name, before, after, restart }: SettingChange): SettingChange {
  const show = (value: string | null): string | null =>
    value && (maybeSecret(name, value) ? hidden : cleanLine(value, 1000));
  return { name: cleanLine(name), before: show(before), after: show(after), restart };
}

const formatValue = (value: string): string => (/^([\w.-]+|\([\w ]+\))$/.test(value) ? value : quoteConfigValue(value));

/**
 * Returns the note with the changes, if there are any. `keepsRunning`: whether the server is taken over without a
 * restart.
 */
export function listChangeNotes(host: string, transition: Transition, keepsRunning: boolean): Message[] {
  const changes = listSettingChanges(transition).map((one) =>
    hideSecrets({ ...one, restart: keepsRunning && one.restart }),
  );
  const absent = transition.former.isComplete ? '(none)' : '(unknown)';
  const lines = changes.map(
    ({ name, before, after, restart }) =>
      `    ${name}: ${formatValue(before ?? absent)} -> ${formatValue(after ?? '(none)')}${restart ? ', after a restart' : ''}\n`,
  );
  return changes.length === 0 ? [] : [{ code: 'SETTINGS_CHANGE', host, changes, settings: `\n${lines.join('')}` }];
}
