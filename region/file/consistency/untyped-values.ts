// Converts parsed YAML values whose type is not checked yet. A value of an unexpected type becomes an empty mapping, an
// empty list or undefined.
import { findAddressFault } from '../../../lib/config-file/network-values.ts';

export type UntypedMapping = Readonly<Record<string, unknown>>;

export const isMapping = (value: unknown): value is UntypedMapping =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const toMapping = (value: unknown): UntypedMapping => (isMapping(value) ? value : {});
export const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const toText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/**
 * Returns the value if it is a valid IP address; otherwise undefined. The validation against `regionFileSchema` reports
 * invalid addresses.
 */
export const toValidAddress = (value: unknown): string | undefined =>
  typeof value === 'string' && findAddressFault(value) === undefined ? value : undefined;

/**
 * An entry of `nodes` before the validation. A missing or invalid value is undefined. `second`: the key
 * `second_address`.
 */
export type UnvalidatedNode = {
  readonly index: number;
  readonly name: string | undefined;
  readonly address: string | undefined;
  readonly second: string | undefined;
};

/** Returns the top level of a region file without `tls: none` and `backup: none`, which ask for nothing. */
export function omitTurnedOff(file: unknown): UntypedMapping {
  const isTurnedOff = ([name, value]: [string, unknown]): boolean =>
    value === 'none' && ['tls', 'backup'].includes(name);
  return Object.fromEntries(Object.entries(toMapping(file)).filter((entry) => !isTurnedOff(entry)));
}
