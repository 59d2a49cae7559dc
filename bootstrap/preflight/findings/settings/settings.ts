// Findings about PostgreSQL's settings: names and values that the installed PostgreSQL refuses, missing libraries, and
// lines on the nodes that are wrong or override `postgres.settings`.
import { findClosestWord } from '../../../../lib/host/did-you-mean.ts';
import { formatSuggestion } from '../../../../lib/config-file/values.ts';
import { getOwn } from '../../../../lib/own-property.ts';
import type { RegionContext } from '../../../context.ts';
import type { Facts } from '../../../look/facts.ts';
import type { SettingLine } from '../../../server/facts.ts';
import { classifyForeignSettings, listSettingsToRemove } from '../../../server/foreign-settings.ts';
import type { SettingCheckResult } from '../../../server/setting-test.ts';
import type { Message } from '../../../../region/messages.ts';

export type SettingChecksByHost = Readonly<Record<string, SettingCheckResult>>;

/** Returns where a key is in the region file, such as `line 31, column 15`. */
export type LocateKey = (path: string) => string;

/** Returns one finding for each setting that PostgreSQL refuses, and one for each library that a node lacks. */
export function listSettingFindings(
  context: RegionContext,
  answers: SettingChecksByHost,
  locateKey: LocateKey,
): Message[] {
  const all = Object.values(answers);
  const refused = new Map(all.flatMap((answer) => answer.refused.map((one) => [one.name, one])));
  const known = all.flatMap((answer) => answer.known);
  return [
    ...[...refused.values()].map((one) => buildRefusedSettingFinding(context, one, { known, locateKey })),
    ...Object.entries(answers).flatMap(([host, { missingLibraries }]) =>
      missingLibraries.map((library): Message => ({ code: 'SOFTWARE_MISSING', host, part: 'library', names: library })),
    ),
  ];
}

function buildRefusedSettingFinding(
  { spec, layout }: RegionContext,
  { name, error }: SettingCheckResult['refused'][number],
  { known, locateKey }: { readonly known: readonly string[]; readonly locateKey: LocateKey },
): Message {
  const problem = error.startsWith('unrecognized configuration parameter')
    ? `has no setting ${name}${formatSuggestion(findClosestWord(name, known))}`
    : `refuses ${name} = ${getOwn(spec.postgres.settings, name) ?? ''}: ${error}`;
  const at = locateKey(`postgres.settings.${name}`);
  return { code: 'SETTING_REFUSED', at, setting: name, version: String(layout.version), problem };
}

/**
 * Judges the settings that an administrator has written into PostgreSQL's files, or with ALTER SYSTEM. Returns a
 * finding for each configuration line that PostgreSQL refuses or that contradicts the region file. Also returns a note
 * with the administrator's other settings, one note for each file.
 */
export function listSettingLineFindings(context: RegionContext, facts: Facts, locateKey: LocateKey): Message[] {
  const locate = (name: string) =>
    Object.hasOwn(context.spec.postgres.settings, name) ? locateKey(`postgres.settings.${name}`) : 'in cfha.conf';
  return Object.entries(facts.hosts).flatMap(([host, found]) => {
    const { refused, conflicts, others } = classifyForeignSettings(context, found);
    const removed = listSettingsToRemove(context, found);
    const stays = (one: SettingLine) => !removed.some(({ name }) => name === one.name);
    return [
      ...refused.map(({ file, line, name, error }): Message => ({
        code: 'SETTING_LINE_REFUSED',
        host,
        file,
        line,
        name,
        error,
      })),
      ...conflicts.filter(stays).map(({ file, line, name, value, wanted }): Message => ({
        code: 'SETTINGS_DRIFT',
        host,
        file,
        line,
        setting: name,
        found: value,
        wanted,
        at: locate(name),
      })),
      ...listManualSettingNotes(host, others.filter(stays)),
    ];
  });
}

function listManualSettingNotes(host: string, all: readonly SettingLine[]): Message[] {
  return [...new Set(all.map(({ file }) => file))].map((file) => {
    const lines = all.filter((one) => one.file === file).map(({ name, line }) => `${name} (line ${String(line)})`);
    return { code: 'SETTINGS_BY_HAND', host, file, settings: lines.join(', ') };
  });
}
