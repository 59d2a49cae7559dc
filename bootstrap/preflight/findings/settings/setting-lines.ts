// Findings about settings that an administrator has written into PostgreSQL's configuration files, or with ALTER
// SYSTEM.
import type { RegionContext } from '../../../context.ts';
import type { Facts } from '../../../look/facts.ts';
import type { Message } from '../../../../region/messages.ts';
import type { SettingLine } from '../../../server/facts.ts';
import { classifyForeignSettings, listSettingsToRemove } from '../../../server/foreign-settings.ts';
import type { LocateKey } from './settings.ts';

/**
 * Returns a finding for each configuration line that PostgreSQL refuses or that contradicts the region file. Also
 * returns a note with the administrator's other settings, one note for each file.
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
