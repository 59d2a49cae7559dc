// Checks that the addresses of nodes and virtual IPs are unique and have the right IP family. Each virtual IP must be
// in the network of the nodes, or in the one that its key `network` names.
import {
  isInNetwork,
  isSameAddress,
  findAddressFamily,
  parseAddressRange,
  type Family,
} from '../../../lib/host/network/address.ts';
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import {
  toList,
  toMapping,
  toText,
  toValidAddress,
  type UntypedMapping,
  type UnvalidatedNode,
} from './untyped-values.ts';

export function findAddressProblems(top: UntypedMapping, nodes: readonly UnvalidatedNode[]): Problem[] {
  const vip = toMapping(top['vip']);
  const own = toMapping(toMapping(toMapping(top['postgres'])['replication'])['vip']);
  const more = toList(vip['more']).map((one, i) => [`vip.more[${String(i)}]`, toMapping(one)] as const);
  const readers = toMapping(vip['readers']);
  const anywhere = [...more, ['vip.readers', readers] as const];
  const second = nodes.filter((node) => node.second !== undefined).map((node) => ({ ...node, address: node.second }));
  const rings = second.length === 0 ? [nodes] : [nodes, second];
  const virtuals = [['vip', vip], ['postgres.replication.vip', own], ...anywhere] as const;
  return [
    ...findSecondAddressProblems(nodes),
    ...findFamilyProblems(nodes, 'address'),
    ...findFamilyProblems(second, 'second_address'),
    ...findVirtualIpProblems('vip', vip, nodes),
    // The virtual IP for standbys may be in the network of either Corosync ring. The address is checked against both
    // rings, and the ring with fewer problems counts.
    ...selectShortestProblemList(rings.map((ring) => findVirtualIpProblems('postgres.replication.vip', own, ring))),
    ...(readers['prefix'] === undefined
      ? findVirtualIpProblems('vip.readers', { ...readers, prefix: vip['prefix'], network: vip['network'] }, nodes)
      : []),
    // A further address with its own prefix may be in any network, but must not be that of a node.
    ...anywhere.flatMap(([path, one]) => {
      const owners = nodes.filter(({ address }) => isSameKnownAddress(address, one['address']));
      return findVirtualIpProblems(path, one, owners);
    }),
    ...virtuals.flatMap(([path, one], i) =>
      findUsedAddressProblems(path, one['address'], { before: virtuals.slice(0, i), nodes }),
    ),
    ...toList(top['nodes']).flatMap((node, i) =>
      findRouteProblems(toList(toMapping(node)['routes']), `nodes[${String(i)}].routes`),
    ),
  ];
}

const selectShortestProblemList = (all: readonly Problem[][]): Problem[] =>
  all.toSorted((a, b) => a.length - b.length)[0] ?? [];

const isSameKnownAddress = (a: string | undefined, b: unknown): boolean =>
  a !== undefined && typeof b === 'string' && isSameAddress(a, b);

/** Checks that all nodes have a `second_address` or none has, and that no address occurs twice. */
function findSecondAddressProblems(nodes: readonly UnvalidatedNode[]): Problem[] {
  const having = nodes.filter(({ second }) => second !== undefined);
  if (having.length === 0) return [];
  const path = ({ index }: UnvalidatedNode) => `nodes[${String(index)}].second_address`;
  const all = nodes.flatMap(({ address, second }) => [address, second]);
  return [
    ...nodes
      .filter(({ second }) => second === undefined)
      .map((node) => ({ path: path(node), given: 'nothing', expected: 'an address, because other nodes have one' })),
    ...having
      .filter(({ second }) => all.filter((other) => isSameKnownAddress(other, second)).length > 1)
      .map((node) => ({
        path: path(node),
        given: `"${String(node.second)}"`,
        expected: 'an address that is not used elsewhere in nodes',
      })),
  ];
}

const familyNames = { ipv4: 'an IPv4 address', ipv6: 'an IPv6 address' } as const;

/**
 * Checks that all addresses of one Corosync ring have the same IP family, because Corosync connects these addresses
 * with each other.
 */
function findFamilyProblems(ring: readonly UnvalidatedNode[], key: 'address' | 'second_address'): Problem[] {
  const known = ring.flatMap(({ index, address = '' }) => {
    const family = findAddressFamily(address);
    return family === undefined ? [] : [{ index, address, family }];
  });
  const [first, ...others] = known;
  if (first === undefined) return [];
  return others
    .filter(({ family }) => family !== first.family)
    .map(({ index, address }) => ({
      path: `nodes[${String(index)}].${key}`,
      given: `"${address}"`,
      expected: `${familyNames[first.family]}, as nodes[${String(first.index)}] has`,
    }));
}

/** Returns a problem if a virtual IP equals an earlier virtual IP (`before`) or the `second_address` of a node. */
function findUsedAddressProblems(
  path: string,
  address: unknown,
  { before, nodes }: { before: readonly (readonly [string, UntypedMapping])[]; nodes: readonly UnvalidatedNode[] },
): Problem[] {
  if (typeof address !== 'string') return [];
  const first = before.find(([, one]) => isSameKnownAddress(address, one['address']))?.[0];
  const node = nodes.find(({ second }) => isSameKnownAddress(second, address))?.name;
  const owner = first ?? node;
  return owner === undefined
    ? []
    : [{ path: `${path}.address`, given: `"${address}"`, expected: `an address other than that of ${owner}` }];
}

const isPrefixLength = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 8 && Number(value) <= 126;

function isNetworkOrBroadcastAddress(address: string, network: string): boolean {
  const own = parseAddressRange(address);
  const all = parseAddressRange(network);
  return own?.first === all?.first || own?.last === all?.last;
}

function findVirtualIpProblems(path: string, vip: UntypedMapping, nodes: readonly UnvalidatedNode[]): Problem[] {
  const given = toValidAddress(vip['address']) ?? '';
  const prefix = vip['prefix'];
  const own = parseAddressRange(given);
  // An invalid address or prefix cannot be compared with the nodes' network. The validation against `regionFileSchema`
  // reports such a value.
  if (own === undefined || !isPrefixLength(prefix)) return [];
  const named = toText(vip['network']);
  const longest = named === undefined ? 30 : 32;
  if (own.family === 'ipv4' && prefix > longest)
    return [{ path: `${path}.prefix`, given: String(prefix), expected: `at most ${longest} for an IPv4 address` }];
  const address = { given, family: own.family, network: `${given}/${prefix}`, net: `/${prefix} network` };
  const expected = named === undefined ? listExpectations(address, nodes) : listExpectationsIn(named, address, nodes);
  return expected.map((text) => ({ path: `${path}.address`, given: `"${given}"`, expected: text }));
}

function listExpectations(vip: VirtualAddress, nodes: readonly UnvalidatedNode[]): string[] {
  return [
    ...(isNetworkOrBroadcastAddress(vip.given, vip.network) ? [`not the first or last address of its ${vip.net}`] : []),
    ...listUnmetVirtualIpExpectations(vip, nodes),
  ];
}

/** The file lacks the nodes' addresses in a named network. The preflight tests that each node reaches it directly. */
function listExpectationsIn(network: string, vip: VirtualAddress, nodes: readonly UnvalidatedNode[]): string[] {
  if (!isInNetwork(vip.given, network)) return [`an address in its network, ${network}`];
  const twins = nodes.filter(({ address }) => isSameKnownAddress(address, vip.given));
  return listExpectations({ ...vip, network, net: 'network' }, twins);
}

/**
 * `given`: the virtual IP. `network`: the address with its prefix. `net`: the network's name in messages, such as
 * `/24 network`.
 */
type VirtualAddress = {
  readonly given: string;
  readonly family: Family;
  readonly network: string;
  readonly net: string;
};

/**
 * Checks a virtual IP against the addresses of the nodes. Returns the text for `expected` of the first problem; an
 * empty list if there is none.
 */
function listUnmetVirtualIpExpectations(
  { given, family, network, net }: VirtualAddress,
  nodes: readonly UnvalidatedNode[],
): string[] {
  // Nodes with another IP family than the first node are skipped here, because `findFamilyProblems` reports them.
  const nodeFamily = nodes.map(({ address = '' }) => findAddressFamily(address)).find((one) => one !== undefined);
  const known = nodes.filter(
    ({ address = '' }) => nodeFamily !== undefined && findAddressFamily(address) === nodeFamily,
  );
  const describe = (some: readonly UnvalidatedNode[]) =>
    some.map(({ name, index, address = '' }) => `${name ?? `nodes[${String(index)}]`} (${address})`).join(' and ');
  const twin = known.find(({ address }) => isSameKnownAddress(address, given));
  if (twin !== undefined) return [`an address other than that of ${describe([twin])}`];
  if (nodeFamily !== undefined && nodeFamily !== family)
    return [`${familyNames[nodeFamily]}, as ${describe(known.slice(0, 1))} has; vip.more accepts IPv4 and IPv6`];
  const outside = known.filter(({ address = '' }) => !isInNetwork(address, network));
  return outside.length === 0 ? [] : [`an address in the same ${net} as ${describe(outside)}`];
}

function findRouteProblems(routes: readonly unknown[], path: string): Problem[] {
  return routes.map(toMapping).flatMap((route, i): Problem[] => {
    const to = parseAddressRange(toText(route['to']) ?? '');
    const via = findAddressFamily(toText(route['via']) ?? '');
    if (to === undefined || via === undefined || to.family === via) return [];
    return [
      {
        path: `${path}[${String(i)}].via`,
        given: `"${String(route['via'])}"`,
        expected: `${familyNames[to.family]}, as the destination has`,
      },
    ];
  });
}
