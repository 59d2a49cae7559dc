// Types of values in configuration files: addresses, networks, names of hosts and nodes.
import {
  findEnclosingNetwork,
  isInNetwork,
  isNetwork,
  findAddressFamily,
  parseAddressRange,
  normalizeAddress,
} from '../host/network/address.ts';
import { checkedText, integer, key, mapping, text } from './values.ts';

const ipv4Octet = '(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])';
const ipv4 = `(${ipv4Octet}\\.){3}${ipv4Octet}`;

const ipv6Group = '[0-9A-Fa-f]{1,4}';
/** The patterns of an IPv6 address with `::` in the middle, one for each number of groups after the `::`. */
const shortenedIpv6Patterns = [1, 2, 3, 4, 5, 6].map(
  (after) => `(${ipv6Group}:){1,${7 - after}}(:${ipv6Group}){1,${after}}`,
);
const ipv6 = `((${ipv6Group}:){7}${ipv6Group}|(${ipv6Group}:){1,7}:|${shortenedIpv6Patterns.join('|')}|:(:${ipv6Group}){1,7}|::)`;

const notLinkLocal = '(?![Ff][Ee][89ABab])';
export const expectedAddressText = 'an IPv4 or IPv6 address';

/** An IPv4 address, for configuration files that do not accept IPv6 addresses. */
export const ipv4Address = text('an IPv4 address', new RegExp(`^${ipv4}$`));

/** The IP address of one host. An IPv6 address is normalised to its short form (RFC 5952). */
export const address = checkedText(expectedAddressText, new RegExp(`^(${ipv4}|${notLinkLocal}${ipv6})$`), {
  findFault: findAddressFault,
  print: normalizeAddress,
});

/**
 * Returns undefined for the address of one host. For any other text, returns the expected form, for an error message.
 */
export function findAddressFault(value: string): string | undefined {
  const [bare = '', zone] = value.replace(/^\[(.*)\]$/, '$1').split('%');
  if (findAddressFamily(bare) === undefined)
    return parseAddressRange(bare) === undefined ? expectedAddressText : 'an address without a prefix';
  const fault = findLinkLocalOrMappedFault(bare);
  if (fault !== undefined || bare === value) return fault;
  return zone === undefined ? `the address without brackets: ${bare}` : `an address without a zone: ${bare}`;
}

function findLinkLocalOrMappedFault(address: string): string | undefined {
  if (isInNetwork(address, 'fe80::/10')) return 'an address that is not link-local (fe80::/10)';
  if (!isInNetwork(address, '::ffff:0:0/96')) return undefined;
  return `the IPv4 address itself${address.includes('.') ? `: ${address.replace(/^.*:/, '')}` : ''}`;
}

const expectedNetworkText = 'a network such as 10.1.2.0/24 or fd00:1:2::/64, without host bits';

/** A network in CIDR notation whose host bits are all zero. */
export const network = checkedText(
  expectedNetworkText,
  new RegExp(`^(${ipv4}/(3[0-2]|[12]?[0-9])|${ipv6}/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))$`),
  { findFault: findNetworkFault, print: findEnclosingNetwork },
);

/** Returns undefined for a valid network. For any other text, returns the expected form, for an error message. */
export function findNetworkFault(value: string): string | undefined {
  if (isNetwork(value)) return undefined;
  const enclosing = findEnclosingNetwork(value);
  return enclosing === value ? expectedNetworkText : `a network without host bits: ${enclosing}`;
}

const hostNameLabel = '[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?';
const hostNamePattern = `${hostNameLabel}(\\.${hostNameLabel})*`;

/**
 * Returns undefined for a host name of at most `most` characters. For any other text, returns the expected form, for an
 * error message.
 */
function findHostNameFault(value: string, { must, most }: { must: string; most: number }): string | undefined {
  const long = value.split('.').find((part) => part.length > 63);
  if (long !== undefined) return `at most 63 characters between two dots; ${long.slice(0, 12)}… has ${long.length}`;
  if (!new RegExp(`^${hostNamePattern}$`).test(value)) return must;
  return value.length > most ? `at most ${most} characters; it has ${value.length}` : undefined;
}

const expectedHostNameText = 'a host name: letters, digits, - and dots';
export const hostName = checkedText(expectedHostNameText, new RegExp(`^(?=.{1,253}$)${hostNamePattern}$`), {
  findFault: (value) => findHostNameFault(value, { must: expectedHostNameText, most: 253 }),
});

const expectedHostText = 'a host name or an IP address, without a port or wildcard';
/** A text of digits and dots must be an address. */
export const hostNameOrAddress = checkedText(expectedHostText, new RegExp(`^(${hostNamePattern}|${ipv6})$`), {
  findFault: (value) =>
    /^[\d.]+$|:.*:/.test(value)
      ? findAddressFault(value)
      : findHostNameFault(value, { must: expectedHostText, most: 253 }),
  print: (value) => (findAddressFamily(value) === undefined ? value : normalizeAddress(value)),
});

/**
 * The agent recognises a standby by its application_name, which is the node name. PostgreSQL truncates an
 * application_name to 63 bytes.
 */
const maxNodeNameLength = 63;
const expectedNodeNameText = `a host name of at most ${maxNodeNameLength} characters: letters, digits, - and dots`;
export const nodeName = checkedText(
  expectedNodeNameText,
  new RegExp(`^(?=.{1,${maxNodeNameLength}}$)${hostNamePattern}$`),
  {
    findFault: (value) => findHostNameFault(value, { must: expectedNodeNameText, most: maxNodeNameLength }),
  },
);

/** The key `prefix` of a virtual IP: the length of its network prefix in bits. */
export const prefixLengthKey = key(integer(8, 126), 'prefix length of the address; for IPv4 at most 30');
export const vipNetworkKey = key(
  network.optional(),
  'the network in which each node has an address beside this one, if Corosync does not use it; also permits the prefix 32',
  'the nodes’ addresses must be within the prefix',
);
export const virtualIp = mapping({
  address: key(address, 'an unused address in a network that all nodes share'),
  prefix: prefixLengthKey,
});
