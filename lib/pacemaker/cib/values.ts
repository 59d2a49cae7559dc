// Reads values as Pacemaker does, in a CIB of any release from 2.0 to 3.0. No other file may compare booleans,
// durations or scores of the CIB as text; test/unit/lib/pacemaker/cib/values.test.ts checks this rule. Sources in
// Pacemaker: lib/common/strings.c, crm_str_to_boolean (booleans); utils.c, crm_get_msec, and iso8601.c (times);
// scores.c, char2score (scores). Pacemaker 3.0.2 has renamed the options `stonith-…` to `fencing-…`, and prefers the
// new names.
import { getOwn } from '../../own-property.ts';
import { parseDurationIn } from '../../units/duration.ts';
import type { Values } from './element.ts';

const trueWords = new Set(['true', 'on', 'yes', 'y', '1']);
const falseWords = new Set(['false', 'off', 'no', 'n', '0']);

/** Returns the boolean that a text means; undefined if the text is not a boolean. */
export function parseBoolean(value: string | undefined): boolean | undefined {
  const word = value?.toLowerCase() ?? '';
  if (trueWords.has(word)) return true;
  return falseWords.has(word) ? false : undefined;
}

/** Returns the value of a boolean option; `otherwise` if the text is missing or invalid. */
export function isTrue(value: string | undefined, otherwise = false): boolean {
  return parseBoolean(value) ?? otherwise;
}

/**
 * Returns a duration in seconds, for texts such as `20`, `1500ms`, `2min` and `PT1M`; undefined for any other text.
 * Pacemaker drops decimals, and reads only the start of the first unit: `1.5h` and `1h30m` are one hour. There is no
 * unit for days.
 */
export function parseDurationSeconds(value = ''): number | undefined {
  if (value.startsWith('P')) return parseIsoSeconds(value);
  const [, count, unit = ''] = /^\s*\+?(\d+)(?:\.[\d.]*)?\s*(ms|us|[smh]|$)/i.exec(value) ?? [];
  return count === undefined ? undefined : parseDurationIn('seconds', count + unit);
}

/** Pacemaker counts days from 1, as in a date. So it takes `P1W` for six days, and `P1D` for no time. */
function parseIsoSeconds(value: string): number | undefined {
  const seconds = parseDurationIn('seconds', value.replace(/[.,]\d+S$/, 'S'));
  return seconds !== undefined && /[1-9]0*[WD]/.test(value) ? seconds - 86_400 : seconds;
}

const infiniteScore = 1_000_000;
/** The words that Pacemaker accepts as scores. The colours are node health values, here with their default scores. */
const scoreWords: Readonly<Record<string, number>> = {
  infinity: Infinity,
  '+infinity': Infinity,
  '-infinity': -Infinity,
  red: -Infinity,
  yellow: 0,
  green: 0,
};

/** Returns a score; undefined if the text is not a score. A score of a million or more is infinite. */
export function parseScore(value: string | undefined): number | undefined {
  const text = value?.trim().toLowerCase() ?? '';
  const word = getOwn(scoreWords, text);
  if (word !== undefined) return word;
  if (!/^[+-]?\d+$/.test(text)) return undefined;
  const score = Number(text);
  return Math.abs(score) >= infiniteScore ? Math.sign(score) * Infinity : score;
}

type Role = 'Stopped' | 'Started' | 'Unpromoted' | 'Promoted';

const rolesByName: Readonly<Record<string, Role>> = {
  stopped: 'Stopped',
  started: 'Started',
  slave: 'Unpromoted',
  unpromoted: 'Unpromoted',
  master: 'Promoted',
  promoted: 'Promoted',
};

/**
 * Returns the name of a role in current Pacemaker, such as Promoted for Master; undefined if the text is not a role.
 */
export function parseRole(value: string | undefined): Role | undefined {
  return getOwn(rolesByName, value?.toLowerCase() ?? '');
}

/** The cluster options that Pacemaker 3.0.2 has renamed: from the former name to the present one. */
export const renamedOptions: Values = {
  'stonith-enabled': 'fencing-enabled',
  'stonith-timeout': 'fencing-timeout',
  'stonith-action': 'fencing-action',
  'stonith-max-attempts': 'fencing-max-attempts',
  'stonith-watchdog-timeout': 'fencing-watchdog-timeout',
  'fence-reaction': 'fencing-reaction',
};

/**
 * Returns the name under which an option counts in this CIB: the new one, if that is set. `name`: the name before
 * Pacemaker 3.0.2.
 */
export function nameClusterOption(properties: Values, name: string): string {
  const renamed = getOwn(renamedOptions, name) ?? name;
  return getOwn(properties, renamed) === undefined ? name : renamed;
}

/** Returns the value of a cluster option under either of its names. */
export function findClusterOption(properties: Values, name: string): string | undefined {
  return getOwn(properties, nameClusterOption(properties, name));
}

/** Returns true if fencing is enabled, which is the default. */
export function isFencingEnabled(properties: Values): boolean {
  return isTrue(findClusterOption(properties, 'stonith-enabled'), true);
}

/** Returns true if both values mean the same to Pacemaker: `on` and `true`, `60` and `60s`. */
export function isSameValue(wanted: string, found: string | undefined): boolean {
  if (found === wanted) return true;
  if (wanted === 'true' || wanted === 'false') return parseBoolean(found) === parseBoolean(wanted);
  const seconds = /\ds$/.test(wanted) ? parseDurationSeconds(wanted) : undefined;
  return (
    (seconds !== undefined && parseDurationSeconds(found) === seconds) ||
    (wanted === 'INFINITY' && parseScore(found) === Infinity)
  );
}

/**
 * Returns after how many failures Pacemaker bans a resource from a node; undefined if never. `meta`: the resource's
 * meta attributes, including the defaults.
 */
export function readMigrationThreshold(meta: Readonly<Record<string, string | undefined>>): number | undefined {
  const limit = parseScore(meta['migration-threshold']) ?? 0;
  return limit > 0 && limit < 1_000_000 ? limit : undefined;
}

/**
 * Returns true if Pacemaker relies on each node's watchdog for fencing (diskless sbd). Any non-zero
 * stonith-watchdog-timeout counts, because a negative value makes Pacemaker use twice sbd's own watchdog timeout.
 */
export function isWatchdogFencingEnabled(properties: Values): boolean {
  return /[1-9]/.test(findClusterOption(properties, 'stonith-watchdog-timeout') ?? '');
}
