// Derives PostgreSQL's memory settings from `postgres.memory`. Pure.
import { parseIntegerSetting, standbyLimitDefaults } from '../../../lib/postgres/settings/standby-limits.ts';
import { megabyte, parseSize } from '../../../lib/units/size.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

/** Begins the line of cfha.conf that records the megabytes from which the settings are derived. */
export const memoryRecordPrefix = '# cfha memory ';

/** Undefined without the key, and for an `auto` that `resolveMemory` has not replaced. */
function findMegabytes({ memory = '' }: RegionSpec['postgres']): number | undefined {
  const bytes = parseSize(memory);
  return bytes === undefined ? undefined : Math.floor(bytes / megabyte);
}

const formatMegabytes = (amount: number, least: number, most = Infinity): string =>
  `${Math.min(Math.max(Math.floor(amount), least), most)}MB`;

/** Returns defaults, which `postgres.settings` and ALTER SYSTEM override; none without the key. */
export function deriveMemorySettings(postgres: RegionSpec['postgres']): Readonly<Record<string, string>> {
  const size = findMegabytes(postgres);
  if (size === undefined) return {};
  const connections =
    parseIntegerSetting(postgres.settings['max_connections'] ?? '') ?? standbyLimitDefaults.max_connections;
  return {
    shared_buffers: formatMegabytes(size / 4, 16),
    effective_cache_size: formatMegabytes((size * 3) / 4, 16),
    maintenance_work_mem: formatMegabytes(size / 16, 16, 2048),
    // Two sorts or hashes of each connection fit into a quarter of the memory.
    work_mem: formatMegabytes(size / 8 / connections, 4, 256),
  };
}

export function formatMemorySettings({ postgres }: RegionSpec): string {
  const size = findMegabytes(postgres);
  if (size === undefined) return '';
  const lines = Object.entries(deriveMemorySettings(postgres)).map(([name, value]) => `${name} = '${value}'\n`);
  return `${memoryRecordPrefix}${size} MB: these settings follow postgres.memory.\n${lines.join('')}\n`;
}
