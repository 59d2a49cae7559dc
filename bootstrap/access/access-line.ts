// Formats an access rule of the region file as a line of pg_hba.conf.
import type { AccessKeys } from '../region-file/schema/access.ts';
import { findEnclosingNetwork } from '../../lib/host/network/address.ts';

/**
 * Returns the first field of the pg_hba.conf line. In a region with TLS, a rule without `type` gets `hostssl`, unless its method is
 * `reject`.
 */
export function selectConnectionType(
  { type, method }: AccessKeys,
  isEncrypted: boolean,
): NonNullable<AccessKeys['type']> {
  return type ?? (isEncrypted && method !== 'reject' ? 'hostssl' : 'host');
}

/** Returns the pg_hba.conf line for an access rule. An address without a prefix gets /32 or /128. */
export function formatAccessLine(rule: AccessKeys, isEncrypted: boolean): string {
  const { database, role, address, method, options } = rule;
  const type = selectConnectionType(rule, isEncrypted);
  const fields = [
    type,
    database.join(','),
    role.join(','),
    ...(address === undefined ? [] : [findEnclosingNetwork(address)]),
    method ?? (type === 'local' ? 'peer' : 'scram-sha-256'),
    ...Object.entries(options).map(([name, value]) =>
      /^[\w.,:=/@*-]+$/.test(value) ? `${name}=${value}` : `${name}="${value}"`,
    ),
  ];
  return fields.join(' ');
}
