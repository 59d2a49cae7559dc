// Parses, compares and formats IPv4 and IPv6 addresses and networks. No other file may parse or compare addresses
// itself; eslint.config.js reports code that works for only one address family.
import { isIP } from 'node:net';

export type Family = 'ipv4' | 'ipv6';

/** The two networks that contain all IPv4 addresses and all IPv6 addresses. */
export const allAddresses = ['0.0.0.0/0', '::/0'] as const;

const familyBits = { ipv4: 32, ipv6: 128 } as const;

/** Returns the family of an address; undefined for any other text, such as an address with a zone (`fe80::1%eth0`). */
export function findAddressFamily(address: string): Family | undefined {
  const version = address.includes('%') ? 0 : isIP(address);
  return version === 0 ? undefined : version === 4 ? 'ipv4' : 'ipv6';
}

export function isAddress(text: string): boolean {
  return findAddressFamily(text) !== undefined;
}

/**
 * Returns the address as programs print it (RFC 5952): `fd00::1` for `FD00:0::0001`. Returns any other text unchanged.
 */
export function normalizeAddress(text: string): string {
  return findAddressFamily(text) === 'ipv6' ? new URL(`http://[${text}]`).hostname.slice(1, -1) : text;
}

export function isSameAddress(a: string, b: string): boolean {
  return normalizeAddress(a) === normalizeAddress(b);
}

/** The first and the last address of a network, as integers. */
export type AddressRange = {
  readonly family: Family;
  readonly prefix: number;
  readonly first: bigint;
  readonly last: bigint;
};

/**
 * Returns the address range of a network such as `10.1.2.0/24`, `fd00::/64` or `10.1.2.0/255.255.255.0`. An address
 * without a prefix counts as a network with one address. Returns undefined for any other text.
 */
export function parseAddressRange(network: string): AddressRange | undefined {
  const [address = '', mask, more] = network.split('/');
  const family = findAddressFamily(address);
  if (family === undefined || more !== undefined) return undefined;
  const prefix = mask === undefined ? familyBits[family] : parsePrefixLength(mask, family);
  if (prefix === undefined) return undefined;
  const size = 1n << BigInt(familyBits[family] - prefix);
  const first = (parseAddressNumber(address) / size) * size;
  return { family, prefix, first, last: first + size - 1n };
}

/** Returns the prefix length for a mask such as `24` or `255.255.255.0`; undefined for an invalid mask. */
function parsePrefixLength(mask: string, family: Family): number | undefined {
  if (/^\d{1,3}$/.test(mask)) return Number(mask) <= familyBits[family] ? Number(mask) : undefined;
  if (findAddressFamily(mask) !== family) return undefined;
  const bits = parseAddressNumber(mask).toString(2).padStart(familyBits[family], '0');
  return /^1*0*$/.test(bits) ? bits.replaceAll('0', '').length : undefined;
}

/** Returns an address as an integer of 32 bits (IPv4) or 128 bits (IPv6). */
function parseAddressNumber(address: string): bigint {
  if (findAddressFamily(address) === 'ipv4')
    return address.split('.').reduce((sum, part) => sum * 256n + BigInt(part), 0n);
  const [before = [], after = []] = normalizeAddress(address)
    .split('::')
    .map((half) => half.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].reduce((sum, group) => sum * 65_536n + BigInt(`0x${group}`), 0n);
}

export function formatAddressNumber(value: bigint, family: Family): string {
  const [size, separator, base] = family === 'ipv4' ? [8, '.', 10] : [16, ':', 16];
  const parts = Array.from({ length: familyBits[family] / size }, (_, i) =>
    BigInt.asUintN(size, value >> BigInt(i * size)),
  );
  return normalizeAddress(
    parts
      .toReversed()
      .map((part) => part.toString(base))
      .join(separator),
  );
}

/**
 * Returns the network of an address: `10.1.2.0/24` for `10.1.2.3/24`, `fd00::1/128` for `fd00::1`. Returns any other
 * text unchanged.
 */
export function findEnclosingNetwork(text: string): string {
  const range = parseAddressRange(text);
  return range === undefined ? text : `${formatAddressNumber(range.first, range.family)}/${range.prefix}`;
}

/** Returns true for a network in CIDR notation whose host bits are all zero. */
export function isNetwork(text: string): boolean {
  const [address = '', prefix = ''] = text.split('/');
  return (
    parseAddressRange(text) !== undefined && findEnclosingNetwork(text) === `${normalizeAddress(address)}/${prefix}`
  );
}

export function isInNetwork(address: string, network: string): boolean {
  const inner = parseAddressRange(address);
  const outer = parseAddressRange(network);
  if (inner === undefined || inner.family !== outer?.family) return false;
  return outer.first <= inner.first && inner.last <= outer.last;
}

export function isLoopback(address: string): boolean {
  return isInNetwork(address, '127.0.0.0/8') || isInNetwork(address, '::1');
}

/** Returns the host as it is written before a port and in a URL: `[fd00::1]`. */
export function formatUrlHost(host: string): string {
  return findAddressFamily(host) === 'ipv6' ? `[${normalizeAddress(host)}]` : host;
}

/** Returns what a server listens at to get all addresses of this one's family. */
export function findWildcard(address: string): string {
  return findAddressFamily(address) === 'ipv6' ? '::' : '0.0.0.0';
}

/** Returns the address at which this host reaches a server that listens at `address`. */
export function replaceWildcard(address: string): string {
  if (address === '::') return '::1';
  return address === '*' || address === '0.0.0.0' ? '127.0.0.1' : address;
}
