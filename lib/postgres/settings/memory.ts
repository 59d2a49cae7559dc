// Estimates from its settings how much memory a server needs.
// https://www.postgresql.org/docs/current/runtime-config-resource.html
import { getOwn } from '../../own-property.ts';
import { kilobyte, megabyte, parseSize } from '../../units/size.ts';
import { parseIntegerSetting, standbyLimitDefaults } from './standby-limits.ts';

export type MemoryDemand = {
  /** The bytes of shared_buffers, which the server allocates at its start. */
  readonly shared: number;
  /** Whether the server starts only if huge pages can hold its shared memory. */
  readonly needsHugePages: boolean;
  /**
   * The bytes in use if every connection runs one sort of work_mem at the same time, and every autovacuum worker runs.
   * A query with several sorts needs more.
   */
  readonly peak: number;
};

const memoryValuePattern = /^\s*\+?(0[xX][\da-fA-F]+|[\d.]+(?:[eE][+-]?\d+)?)\s*([kMGT]?B)?\s*$/;

/**
 * Returns the bytes of a value such as `1.5GB` as PostgreSQL reads it; undefined for other text, such as -1 or `1gb`.
 * `plainUnit`: the unit of the setting, in which a plain number counts.
 */
export function parseMemorySetting(value: string | undefined, plainUnit: number): number | undefined {
  const [, amount = '', unit = ''] = memoryValuePattern.exec(value ?? '') ?? [];
  const bytes = parseSize(`${parseIntegerSetting(amount) ?? Number.parseFloat(amount)}${unit}`, plainUnit);
  return bytes === undefined ? undefined : Math.round(bytes / plainUnit) * plainUnit;
}

/**
 * Returns the memory that a server with these settings needs. PostgreSQL's default replaces a missing or invalid
 * setting.
 */
export function estimateMemoryDemand(settings: Readonly<Record<string, string>>): MemoryDemand {
  const size = (name: string, otherwise: number, unit = kilobyte) =>
    parseMemorySetting(getOwn(settings, name), unit) ?? otherwise;
  const count = (name: string, otherwise: number) => parseIntegerSetting(getOwn(settings, name) ?? '') ?? otherwise;
  const shared = size('shared_buffers', 128 * megabyte, 8 * kilobyte);
  const sessions = count('max_connections', standbyLimitDefaults.max_connections) * size('work_mem', 4 * megabyte);
  const vacuum =
    count('autovacuum_max_workers', 3) * size('autovacuum_work_mem', size('maintenance_work_mem', 64 * megabyte));
  const needsHugePages = /^(on|true|yes|1)$/i.test(settings['huge_pages'] ?? '');
  return { shared, needsHugePages, peak: shared + sessions + vacuum };
}
