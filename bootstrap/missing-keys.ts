// Gives the keys that a region file leaves out their values, before a run looks at anything else.
import { findValueAt, type Problem } from '../lib/config-file/yaml-file.ts';
import type { Hosts } from '../lib/host/hosts.ts';
import { findClearTextLogin } from '../lib/pacemaker/fencing/clear-text.ts';
import { replaceContent, type RegionFile } from '../region/file/region-file.ts';
import { addMissingKeys } from '../region/file/safe-defaults.ts';
import { listFenceDevices } from '../region/inventory/fence-devices.ts';
import type { Message } from '../region/messages.ts';
import { readRegionToday, type RegionToday } from '../region/running-region.ts';
import { formatKeyLine, type KeyValue } from '../lib/config-file/missing-keys.ts';

export type SettledFile<File = RegionFile> = Readonly<{
  file: File;
  /** What the file must say before a command may change the region by it. */
  unwritten: readonly Message[];
  /** The nodes that did not answer, if the region may be running on them. */
  silent: RegionToday['silent'];
}>;

export function reportKeptValue(one: KeyValue): Message {
  return { code: 'KEY_MISSING', key: one.path.join('.'), line: formatKeyLine(one) };
}

export async function settleMissingKeys<File extends Omit<RegionFile, 'passwords'>>(
  given: File,
  hosts: Hosts,
): Promise<SettledFile<File> | { problems: Problem[] }> {
  const { running, silent } = await readRegionToday(hosts, given.spec.region);
  const { content, kept } = addMissingKeys(given.parsed.value, running);
  const file = replaceContent(given, content);
  if ('problems' in file) return file;
  const unwritten = kept.map(reportKeptValue);
  if (findValueAt(content, ['backup']) === undefined) unwritten.push({ code: 'BACKUP_UNDECIDED' });
  for (const device of listFenceDevices(file.spec)) {
    const login = findClearTextLogin({ agent: device.agent, attributes: device.options });
    if (login !== undefined) unwritten.push({ code: 'FENCING_CLEAR_TEXT', device: device.name, ...login });
  }
  return { file, unwritten, silent: running === undefined ? silent : [] };
}
