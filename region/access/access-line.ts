// Formats an access rule of the region file as a line of pg_hba.conf.
import type { AccessKeys } from '../file/schema/access.ts';
import { findEnclosingNetwork } from '../../lib/host/network/address.ts';
import { quoteToken } from './access-tokens.ts';

/**
 * Returns the first field of the pg_hba.conf line. In a region with TLS, a rule without `type` gets `hostssl`, unless
 * its method is `reject`.
 */
export function selectConnectionType(
  { type, method }: AccessKeys,
  isEncrypted: boolean,
): NonNullable<AccessKeys['type']> {
  return type ?? (isEncrypted && method !== 'reject' ? 'hostssl' : 'host');
}

export function selectMethod({ type, method }: AccessKeys): NonNullable<AccessKeys['method']> {
  return method ?? (type === 'local' ? 'peer' : 'scram-sha-256');
}

/** Returns the pg_hba.conf line for an access rule. An address without a prefix gets /32 or /128. */
export function formatAccessLine(rule: AccessKeys, isEncrypted: boolean, password = ''): string {
  const { database, role, address, options } = rule;
  const type = selectConnectionType(rule, isEncrypted);
  const fields = [
    type,
    database.join(','),
    role.join(','),
    ...(address === undefined ? [] : [findEnclosingNetwork(address)]),
    selectMethod(rule),
    ...Object.entries(options).map(([name, value]) => `${name}=${formatOptionValue(value)}`),
    ...(password === '' ? [] : [formatPasswordOption(rule, password)]),
  ];
  return fields.join(' ');
}

/** Outside quotes, a comma would begin another option. */
const formatOptionValue = (value: string): string => (/^[\w.:=/@*-]+$/.test(value) ? value : quoteToken(value));

/** The value of radiussecrets is a list, whose items have quotes of their own. */
function formatPasswordOption({ method }: AccessKeys, password: string): string {
  return method === 'radius'
    ? `radiussecrets=${quoteToken(quoteToken(password))}`
    : `ldapbindpasswd=${quoteToken(password)}`;
}

/** Returns a line of `formatAccessLine` for a message. */
export function hideAccessPassword(line: string): string {
  return line.replace(/ (ldapbindpasswd|radiussecrets)=.*/s, ' $1=…');
}
