// Declares the keys of `postgres.access`. Each access rule becomes a line of pg_hba.conf.
import * as z from 'zod';
import { findAddressFault, expectedAddressText, findNetworkFault } from '../../../lib/config-file/network-values.ts';
import {
  checkedText,
  key,
  mapping,
  oneOf,
  passwordSourceSchema,
  text,
  textOrList,
  valueList,
  valueMap,
} from '../../../lib/config-file/values.ts';
import {
  findEnclosingNetwork,
  findAddressFamily,
  parseAddressRange,
  normalizeAddress,
} from '../../../lib/host/network/address.ts';

export const accessMethods = [
  'scram-sha-256',
  'cert',
  'reject',
  'peer',
  'ident',
  'gss',
  'ldap',
  'radius',
  'pam',
  'md5',
  'password',
  'trust',
] as const;

const hostNamePattern = /^(?=.*[a-z][a-z0-9-]*$)\.?[a-z0-9]([a-z0-9.-]{0,250}[a-z0-9])?$/i;
const addressDescription = 'a network such as 10.1.2.0/24 or fd00:1:2::/64, an address, a host name, or all';
const accessAddress = checkedText(addressDescription, /^[A-Za-z0-9.:/-]{1,255}$/, {
  findFault: (value) => {
    if (value.includes('/')) return findNetworkFault(value);
    const fault = value.includes(':') || /^[0-9.]+$/.test(value) ? findAddressFault(value) : undefined;
    if (fault !== undefined) return fault === expectedAddressText ? addressDescription : fault;
    return findAddressFamily(value) !== undefined || hostNamePattern.test(value) ? undefined : addressDescription;
  },
  print: (value) => (value.includes('/') ? findEnclosingNetwork(value) : normalizeAddress(value)),
});

/** Whether the address of an access rule is a host name, or a domain that begins with a dot. */
export function isHostNameOrDomain(address: string): boolean {
  return address !== 'all' && parseAddressRange(address) === undefined;
}

/**
 * The name of an authentication method's option. Options that contain a password are refused, because the region file
 * must have no passwords in clear text.
 */
const optionName = text(
  'the name of an option that contains no password; the rule has the key password for that',
  /^(?!ldapbindpasswd$|radiussecrets$)[a-z_]+$/,
);

export const accessRuleSchema = mapping({
  type: key(
    oneOf(['host', 'hostssl', 'hostnossl', 'local']).optional(),
    'connections that the rule matches: any over the network (host), only with TLS (hostssl), only without TLS (hostnossl), or the Unix socket (local)',
    'host; hostssl in a region with TLS, unless `method` is `reject`',
  ),
  database: key(
    textOrList(
      'a database, a list of databases, or all, sameuser, samerole, replication',
      /^[A-Za-z_][A-Za-z0-9_-]{0,62}$/,
    ),
    'database or databases; `replication` is not part of `all`',
  ),
  role: key(
    textOrList(
      'a role defined in this file, a list of such roles, a group as +name, or all',
      /^\+?[a-z_][a-z0-9_]{0,62}$/,
    ),
    'role or roles defined in this file',
  ),
  address: key(
    accessAddress.optional(),
    'network, address or host name of the clients; required except for `local`',
    'none',
  ),
  method: key(
    oneOf(accessMethods).optional(),
    'how the role proves its identity; `reject` refuses the connection. `md5`, `password` and `trust` over the network are reported (`ACCESS_WEAK`)',
    '`scram-sha-256`; `peer` for the type `local`',
  ),
  options: key(
    valueMap(optionName, text('a text without quotes', /^[^"\n\r\0]+$/), 'a mapping of options').default({}),
    'options of the method, such as `ldapserver: ldap.example.com`, or with TLS `clientcert: verify-full`',
    'none',
  ),
  password: key(
    passwordSourceSchema.optional(),
    'with `ldap`, the password of `ldapbinddn`; with `radius`, the shared secret. PostgreSQL needs it in `pg_hba.conf`',
    'none',
  ),
});

export type AccessKeys = z.infer<typeof accessRuleSchema>;

export const accessSchema = valueList(
  accessRuleSchema,
  'a list of access rules, each { database, role, address }',
  [0, 500],
);
