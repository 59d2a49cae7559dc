// Addresses and names in a region file: each fault is reported once, with the field, its value and what was expected.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { inIpv6, withNames } from '../../bootstrap/pretend-addresses.ts';
import { aFile } from '../../bootstrap/pretend-hosts.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'cfha-addresses-'));
  for (const name of ['fencing', 'replication', 'owner'])
    writeFileSync(join(folder, `${name}.password`), 'secret\n', { mode: 0o600 });
});
afterAll(() => rmSync(folder, { recursive: true }));

/** The file with one value replaced. */
function having(file: object, path: string, value: unknown): object {
  const changed = structuredClone(file) as Record<string, unknown>;
  const keys = path.split('.');
  const parent = keys.slice(0, -1).reduce((inner, key) => inner[key] as Record<string, unknown>, changed);
  parent[keys.at(-1) ?? ''] = value;
  return changed;
}

const read = (file: object) => parseRegionFile(stringify(file), folder);
const [db1, db2] = inIpv6.nodes;
const withSlots = { ...aFile, agent: { parameters: { replication_slot_name: 'cfha' } } };

describe('a region file', () => {
  it.each([
    ['with IPv6 addresses alone', inIpv6],
    ['with both families', { ...aFile, vip: { ...aFile.vip, more: [inIpv6.vip] } }],
    [
      'with a second ring of the other family',
      { ...aFile, nodes: aFile.nodes.map((node, i) => ({ ...node, second_address: inIpv6.nodes[i]?.address })) },
    ],
    ['with upper-case names and domains', withNames(['DB1.example.com', 'Db-2.Example.COM'])],
    [
      'with fence devices that spell the names in another case',
      { ...withNames(['DB1', 'DB2']), fencing: aFile.fencing },
    ],
  ])('%s is accepted', (_, file) => expect(read(file)).toMatchObject({ spec: {} }));

  it('has its addresses in their short form afterwards', () => {
    const file = having(having(inIpv6, 'nodes.0.address', 'FD00:77:0::0011'), 'postgres.clients', ['FD00:77:0::/64']);
    expect(read(file)).toMatchObject({
      spec: { nodes: [{ address: 'fd00:77::11' }, {}], postgres: { clients: ['fd00:77::/64'] } },
    });
  });

  const long = 'x'.repeat(64);
  it.each<[string, object, string, unknown, string, string]>([
    ['a text that is no address', inIpv6, 'nodes.0.address', 'db1', 'nodes[0].address', 'an IPv4 or IPv6 address'],
    [
      'a link-local address',
      inIpv6,
      'nodes.0.address',
      'fe80::1',
      'nodes[0].address',
      'an address that is not link-local (fe80::/10)',
    ],
    [
      'a link-local address with a zone',
      inIpv6,
      'nodes.0.address',
      'fe80::1%eth0',
      'nodes[0].address',
      'an address that is not link-local (fe80::/10)',
    ],
    [
      'an address with a zone',
      inIpv6,
      'nodes.0.address',
      'fd00:77::11%eth0',
      'nodes[0].address',
      'an address without a zone: fd00:77::11',
    ],
    [
      'an IPv4-mapped address',
      aFile,
      'nodes.0.address',
      '::ffff:10.77.0.11',
      'nodes[0].address',
      'the IPv4 address itself: 10.77.0.11',
    ],
    [
      'an IPv4-mapped address in numbers',
      aFile,
      'vip.address',
      '::ffff:a4d:64',
      'vip.address',
      'the IPv4 address itself',
    ],
    [
      'an address in brackets',
      inIpv6,
      'vip.address',
      '[fd00:77::100]',
      'vip.address',
      'the address without brackets: fd00:77::100',
    ],
    [
      'an address with a prefix',
      inIpv6,
      'vip.address',
      'fd00:77::100/64',
      'vip.address',
      'an address without a prefix',
    ],
    [
      'another spelling of an address',
      inIpv6,
      'nodes.1.address',
      'FD00:77:0::0011',
      'nodes[1].address',
      'a unique address: nodes[0] has the same',
    ],
    [
      'another spelling of a node’s address',
      inIpv6,
      'vip.address',
      'FD00:77:0::0011',
      'vip.address',
      'an address other than that of db1 (fd00:77::11)',
    ],
    [
      'a further virtual IP that a node has',
      aFile,
      'vip.more',
      [{ address: '10.77.0.12', prefix: 24 }],
      'vip.more[0].address',
      'an address other than that of db2 (10.77.0.12)',
    ],
    [
      'nodes of both families',
      aFile,
      'nodes.1.address',
      'fd00:77::12',
      'nodes[1].address',
      'an IPv4 address, as nodes[0] has',
    ],
    [
      'a virtual IP of the other family',
      aFile,
      'vip',
      inIpv6.vip,
      'vip.address',
      'an IPv4 address, as db1 (10.77.0.11) has; vip.more accepts IPv4 and IPv6',
    ],
    [
      'a virtual IP in another network',
      inIpv6,
      'vip.address',
      'fd00:78::100',
      'vip.address',
      'an address in the same /64 network as db1 (fd00:77::11) and db2 (fd00:77::12)',
    ],
    [
      'the address of the network itself',
      inIpv6,
      'vip.address',
      'fd00:77::',
      'vip.address',
      'not the first or last address of its /64 network',
    ],
    ['a prefix that IPv4 does not have', aFile, 'vip.prefix', 64, 'vip.prefix', 'at most 30 for an IPv4 address'],
    [
      'bits after the prefix',
      inIpv6,
      'postgres.clients',
      ['fd00:77::5/64'],
      'postgres.clients[0]',
      'a network without host bits: fd00:77::/64',
    ],
    [
      'a route through the other family',
      inIpv6,
      'nodes.0.routes',
      [{ to: '10.1.0.0/16', via: 'fd00:77::1' }],
      'nodes[0].routes[0].via',
      'an IPv4 address, as the destination has',
    ],
    ['a name in another case', aFile, 'nodes.1.name', 'DB1', 'nodes[1].name', 'a unique name: nodes[0] has the same'],
    [
      'a part of a name that is too long',
      aFile,
      'nodes.0.name',
      `${long}.example.com`,
      'nodes[0].name',
      'at most 63 characters between two dots; xxxxxxxxxxxx… has 64',
    ],
    [
      'a name that PostgreSQL would cut',
      aFile,
      'nodes.0.name',
      `db1.${'x'.repeat(60)}`,
      'nodes[0].name',
      'at most 63 characters; it has 64',
    ],
    [
      'a name that is too long for a slot',
      withSlots,
      'nodes.1.name',
      `db2.${'x'.repeat(55)}`,
      'nodes[1].name',
      'at most 58 characters, for the name of its replication slot',
    ],
    [
      'a name whose slot is that of another node',
      having(withSlots, 'nodes.0.name', 'db.2'),
      'nodes.1.name',
      'DB-2',
      'nodes[1].name',
      'a name that differs from that of nodes[0] in more than dots and dashes, for its replication slot',
    ],
    [
      'a name with an underscore',
      aFile,
      'nodes.0.name',
      'db_1',
      'nodes[0].name',
      'a host name of at most 63 characters: letters, digits, - and dots',
    ],
    [
      'an access rule for an address with a zone',
      aFile,
      'postgres.access',
      [{ database: 'all', role: 'all', address: 'fd00::1%eth0' }],
      'postgres.access[0].address',
      'an address without a zone: fd00::1',
    ],
  ])('with %s gets one problem', (...[, file, key, value, path, expected]) => {
    const result = read(having(file, key, value));
    const own = 'problems' in result ? result.problems.filter((one) => !one.path.startsWith('fencing')) : [];
    const given =
      typeof value === 'object'
        ? expect.any(String)
        : expect.stringContaining(JSON.stringify(value).slice(1, 40).replace('"', ''));
    expect(own).toEqual([{ path, given, expected, at: expect.any(Object) as unknown }]);
  });

  it('may have several faults, each with its own problem', () => {
    const file = {
      ...inIpv6,
      nodes: [
        { ...db1, address: 'fe80::1' },
        { ...db2, address: '10.77.0.12' },
      ],
    };
    const result = read(having(file, 'vip.address', 'x'));
    expect('problems' in result && result.problems.map(({ path }) => path)).toEqual([
      'nodes[0].address',
      'vip.address',
    ]);
  });
});
