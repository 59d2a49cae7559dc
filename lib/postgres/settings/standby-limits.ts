// Reads the settings, such as max_connections, that must be at least as large on a hot standby as on its primary.
// https://www.postgresql.org/docs/current/hot-standby.html#HOT-STANDBY-ADMIN
import { OperationalError, type Result } from '../../host/processes/exec.ts';

/** The default values of these settings in PostgreSQL 12 to 18. */
export const standbyLimitDefaults = {
  max_connections: 100,
  max_worker_processes: 8,
  max_wal_senders: 10,
  max_prepared_transactions: 0,
  max_locks_per_transaction: 64,
} as const;

export type StandbyLimitName = keyof typeof standbyLimitDefaults;
export type StandbyLimits = Readonly<Record<StandbyLimitName, number>>;

export const listStandbyLimitDefaults = (major = 0): StandbyLimits =>
  major < 19 ? standbyLimitDefaults : { ...standbyLimitDefaults, max_locks_per_transaction: 128 };

export const standbyLimitNames = Object.keys(standbyLimitDefaults) as StandbyLimitName[];

const controlDataLabels: Readonly<Record<StandbyLimitName, string>> = {
  max_connections: 'max_connections',
  max_worker_processes: 'max_worker_processes',
  max_wal_senders: 'max_wal_senders',
  max_prepared_transactions: 'max_prepared_xacts',
  max_locks_per_transaction: 'max_locks_per_xact',
};

/**
 * Returns the primary's limits, such as max_connections, from the output of pg_controldata on a standby. Throws
 * `OperationalError`.
 */
export function parsePrimaryLimits({ code, stdout }: Result): StandbyLimits {
  return collectLimits((name) => {
    const value = new RegExp(`^${controlDataLabels[name]} setting: +(\\d{1,10})$`, 'm').exec(
      code === 0 ? stdout : '',
    )?.[1];
    return value === undefined ? undefined : Number(value);
  }, 'pg_controldata');
}

/**
 * Returns the limits, such as max_connections, in a JSON object that the server has returned; undefined for null.
 * Throws `OperationalError`.
 */
export function readStandbyLimits(value: unknown): StandbyLimits | undefined {
  if (value === null || value === undefined) return undefined;
  const all: Readonly<Record<string, unknown>> = typeof value === 'object' ? { ...value } : {};
  return collectLimits((name) => (/^\d{1,10}$/.test(String(all[name])) ? Number(all[name]) : undefined), 'the server');
}

function collectLimits(valueFor: (name: StandbyLimitName) => number | undefined, source: string): StandbyLimits {
  const entries = standbyLimitNames.map((name) => {
    const value = valueFor(name);
    if (value === undefined) throw new OperationalError(`${source} reported no valid ${name}`);
    return [name, value] as const;
  });
  return Object.fromEntries(entries) as StandbyLimits;
}

/** Returns the value of an integer setting in decimal, hexadecimal or octal form; undefined for any other text. */
export function parseIntegerSetting(text: string): number | undefined {
  const digits = text.trim();
  if (/^0[xX][0-9a-fA-F]{1,8}$/.test(digits)) return parseInt(digits, 16);
  if (/^0[0-7]{1,11}$/.test(digits)) return parseInt(digits, 8);
  return /^\d{1,10}$/.test(digits) ? Number(digits) : undefined;
}
