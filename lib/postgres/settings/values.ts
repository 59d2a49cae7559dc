// Gives each value of a setting one spelling, so that `1024MB` equals `1GB`, and `true` equals `on`.
// https://www.postgresql.org/docs/current/config-setting.html#CONFIG-SETTING-NAMES-VALUES
import { isTrueSetting } from './config-text.ts';
import { parseIntegerSetting } from './standby-limits.ts';

/** The columns vartype and unit of pg_settings. */
export type SettingType = { readonly type: string; readonly unit: string };

const sizeUnits = new Map(Object.entries({ TB: 2 ** 40, GB: 2 ** 30, MB: 2 ** 20, kB: 2 ** 10, B: 1 }));
const timeUnits = new Map(Object.entries({ d: 864e8, h: 36e8, min: 6e7, s: 1e6, ms: 1e3, us: 1 }));

/** Words that the server accepts, and shows as another one. */
const synonyms: ReadonlyMap<string, string> = new Map([
  ['wal_level archive', 'replica'],
  ['wal_level hot_standby', 'replica'],
  ['wal_compression on', 'pglz'],
  ['password_encryption on', 'md5'],
]);

/** Returns a value in a spelling that the server reads as the same value. An invalid number stays as it is. */
export function spellSetting(name: string, value: string, { type, unit }: SettingType): string {
  if (type === 'bool') return isTrueSetting(value) ? 'on' : 'off';
  if (type === 'enum') return spellChoice(name, value);
  if (type === 'string') return name === 'datestyle' ? value.toUpperCase().replaceAll(/\s*,\s*/g, ', ') : value;
  const amount = parseAmount(value, unit);
  if (Number.isNaN(amount)) return value;
  if (/_(mode|permissions)$/.test(name)) return amount.toString(8).padStart(4, '0');
  return formatAmount(amount, { type, unit });
}

function spellChoice(name: string, value: string): string {
  const word = value
    .toLowerCase()
    .replace(/^(true|yes|1)$/, 'on')
    .replace(/^(false|no|0)$/, 'off');
  return synonyms.get(`${name} ${word}`) ?? word;
}

/** Returns the bytes or microseconds of a unit such as `8kB`; NaN for any other text. */
function measureUnit(unit: string): number {
  const [, count, word = ''] = /^(\d+)?(.*)$/.exec(unit) ?? [];
  return Number(count ?? 1) * (sizeUnits.get(word) ?? timeUnits.get(word) ?? NaN);
}

/** Returns a value as a number of the setting's own unit; NaN if it is no number. */
export function parseAmount(value: string, unit: string): number {
  const [, digits = 'NaN', suffix] =
    /^\s*(0[xX][\da-fA-F]+|[-+]?[\d.]+(?:[eE][-+]?\d+)?)\s*([a-zA-Z]+)?\s*$/.exec(value) ?? [];
  const count = parseIntegerSetting(digits) ?? Number(digits);
  return suffix === undefined ? count : (count * measureUnit(suffix)) / measureUnit(unit);
}

function formatAmount(exact: number, { type, unit }: SettingType): string {
  const amount = type === 'integer' ? Math.round(exact) : exact;
  const total = amount * measureUnit(unit);
  const largest = [...(unit.endsWith('B') ? sizeUnits : timeUnits)].find(([, size]) => total % size === 0);
  return amount <= 0 || largest === undefined ? String(amount) : `${total / largest[1]}${largest[0]}`;
}
