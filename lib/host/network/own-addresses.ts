// Finds out which network addresses this host has.
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { isSameAddress, parseAddressRange } from './address.ts';

export function isOwnAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((list) => list?.some((one) => isSameAddress(one.address, address)));
}

/** Returns the devices that have the address, except the loopback device. */
export function listDevicesWith(address: string): readonly string[] {
  return Object.entries(networkInterfaces())
    .filter(([, list = []]) => list.some((one) => !one.internal && isSameAddress(one.address, address)))
    .map(([label]) => label.replace(/:.*/, ''));
}

/** Returns each address with its prefix, such as `10.1.2.3/24`. */
export function listOwnNetworks(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((list = []) => list.flatMap(({ cidr }) => cidr ?? []));
}

const tentativeFlag = 0x40;

/** True while the kernel looks for a duplicate of this IPv6 address. The host cannot use the address until then. */
export function isTentative(address: string): boolean {
  const range = parseAddressRange(address);
  if (range?.family !== 'ipv6') return false;
  const rows = readFileSync('/proc/net/if_inet6', 'utf8').matchAll(/^(\w+) \w+ \w+ \w+ (\w+)/gm);
  return rows.some(
    ([, hex = '', flags = '']) =>
      BigInt(`0x${hex}`) === range.first && (Number.parseInt(flags, 16) & tentativeFlag) !== 0,
  );
}
