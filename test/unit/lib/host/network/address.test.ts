import { BlockList, isIP } from 'node:net';
import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import {
  findEnclosingNetwork,
  isInNetwork,
  isLoopback,
  isNetwork,
  isSameAddress,
  findAddressFamily,
  parseAddressRange,
  normalizeAddress,
  formatUrlHost,
} from '../../../../../lib/host/network/address.ts';
import { isOwnAddress } from '../../../../../lib/host/network/own-addresses.ts';

const anyAddress = fc.oneof(fc.ipV4(), fc.ipV6());

describe('an address', () => {
  it.each([
    ['10.77.0.1', 'ipv4'],
    ['fd00::1', 'ipv6'],
    ['::', 'ipv6'],
    ['::ffff:10.0.0.1', 'ipv6'],
    ['fe80::1%eth0', undefined],
    ['[fd00::1]', undefined],
    ['010.77.0.1', undefined],
    ['1.2.3', undefined],
    ['1.2.3.256', undefined],
    ['fd00::1/64', undefined],
    ['db1', undefined],
    ['', undefined],
  ])('%s has the family %s', (text, family) => expect(findAddressFamily(text)).toBe(family));

  it.each([
    ['FD00:0::0001', 'fd00::1'],
    ['fd00:0:0:1:0:0:0:1', 'fd00:0:0:1::1'],
    ['fd00:0:1:1:1:1:1:1', 'fd00:0:1:1:1:1:1:1'],
    ['10.0.0.1', '10.0.0.1'],
    ['DB1', 'DB1'],
  ])('%s is printed as %s', (text, short) => {
    expect([normalizeAddress(text), isSameAddress(text, short)]).toEqual([short, true]);
  });

  it('keeps its value and its family in the short form', async () => {
    const property = fc.property(anyAddress, (text) => {
      expect(isIP(normalizeAddress(text))).toBe(isIP(text));
      expect(parseAddressRange(normalizeAddress(text))).toEqual(parseAddressRange(text));
      expect(normalizeAddress(normalizeAddress(text))).toBe(normalizeAddress(text));
    });
    await fc.assert(property);
  });

  it.each([
    ['fd00:0::1', '[fd00::1]'],
    ['[fd00::1]', '[fd00::1]'],
    ['10.0.0.1', '10.0.0.1'],
    ['db1.example.com', 'db1.example.com'],
  ])('%s stands in a URL as %s', (host, text) => expect(formatUrlHost(host)).toBe(text));

  it('of this host is known', () => {
    expect(['127.0.0.1', '192.0.2.1', '2001:db8::1'].map(isOwnAddress)).toEqual([true, false, false]);
    expect(['127.0.1.1', '::1', '0:0::1', '10.0.0.1', 'fd00::1'].map(isLoopback)).toEqual([
      true,
      true,
      true,
      false,
      false,
    ]);
  });
});

describe('a network', () => {
  it.each([
    ['10.0.0.0/8', true],
    ['10.0.0.1/8', false],
    ['0.0.0.0/0', true],
    ['10.0.0.0/33', false],
    ['10.0.0.0/255.0.0.0', false],
    ['10.0.0.0', false],
    ['fd00::/64', true],
    ['FD00:0::/64', true],
    ['fd00::1/64', false],
    ['::/0', true],
    ['fd00::/129', false],
    ['fd00::/64/64', false],
  ])('%s: %s', (text, is) => expect(isNetwork(text)).toBe(is));

  it.each([
    ['10.77.0.9/24', '10.77.0.0/24'],
    ['10.77.0.9/255.255.255.0', '10.77.0.0/24'],
    ['10.77.0.9/255.0.255.0', '10.77.0.9/255.0.255.0'],
    ['10.77.0.9', '10.77.0.9/32'],
    ['fd00:0:0:1::9/64', 'fd00:0:0:1::/64'],
    ['fd00::9/ffff:ffff::', 'fd00::/32'],
    ['fd00::9', 'fd00::9/128'],
    ['samenet', 'samenet'],
  ])('%s is in %s', (text, network) => expect(findEnclosingNetwork(text)).toBe(network));

  it('contains the same addresses as for Node', async () => {
    const parts = fc.record({
      network: anyAddress,
      address: anyAddress,
      prefix: fc.integer({ min: 0, max: 32 }),
      near: fc.boolean(),
    });
    const property = fc.property(parts, ({ network, address, prefix, near }) => {
      const family = findAddressFamily(network) ?? 'ipv4';
      const inner = near ? network : address;
      // Node compares an IPv4 address with IPv6 networks, too.
      fc.pre(findAddressFamily(inner) === family);
      const list = new BlockList();
      list.addSubnet(network, prefix, family);
      expect(isInNetwork(inner, `${network}/${prefix}`)).toBe(list.check(inner, family));
    });
    await fc.assert(property);
  });
});
