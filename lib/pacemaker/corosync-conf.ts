// Reads corosync.conf: the cluster's name, its nodes and its quorum device. corosync.conf(5): sections in braces, lines `key: value`.

export type CorosyncConf = {
  readonly name: string;
  readonly nodes: readonly { readonly name: string; readonly address: string; readonly second?: string }[];
  /** The option two_node: true if one of two nodes keeps quorum when the other is lost. */
  readonly twoNode: boolean;
  /**
   * The option wait_for_all: true if a starting node gets quorum only after it has seen all other nodes. The default is the value of
   * two_node.
   */
  readonly waitForAll: boolean;
  readonly device?: { readonly host: string; readonly algorithm: string };
  /** The options timeout and sync_timeout of the quorum device, if one of them is set. */
  readonly deviceTimeouts?: Readonly<Record<string, string>>;
  /** The token timeout in milliseconds; undefined: Corosync's default. */
  readonly token?: number;
  /** The consensus timeout in milliseconds; undefined: 1.2 times the token timeout. */
  readonly consensus?: number;
  /** The options of each section `interface`, by the number of its link. */
  readonly links?: Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;
  /** Set if the transport is udp or udpu, which have no pings. */
  readonly lacksKnet?: true;
};

type Section = { readonly name: string; readonly values: Record<string, string>; readonly inner: Section[] };

/** Returns the content of a corosync.conf. */
export function parseCorosyncConf(text: string): CorosyncConf {
  const root = parseSections(text);
  const totem = findSection(root, ['totem'])?.values ?? {};
  return {
    name: totem['cluster_name'] ?? '',
    ...readMilliseconds(totem, 'token'),
    ...readMilliseconds(totem, 'consensus'),
    ...readLinks(findSection(root, ['totem'])),
    nodes: (findSection(root, ['nodelist'])?.inner ?? []).filter(({ name }) => name === 'node').map(readCorosyncNode),
    ...readQuorumOptions(findSection(root, ['quorum'])),
    ...readQuorumDevice(findSection(root, ['quorum', 'device', 'net'])),
    ...readDeviceTimeouts(findSection(root, ['quorum', 'device'])),
  };
}

/**
 * Returns two_node and wait_for_all. votequorum(5): "enabling two_node: 1 automatically enables wait_for_all". An explicit `wait_for_all:
 * 0` overrides that default.
 */
function readQuorumOptions(quorum: Section | undefined) {
  const { two_node: twoNode, wait_for_all: waitForAll = twoNode } = quorum?.values ?? {};
  return { twoNode: twoNode === '1', waitForAll: waitForAll === '1' };
}

function readLinks(totem: Section | undefined): Pick<CorosyncConf, 'links' | 'lacksKnet'> {
  if (totem === undefined) return {};
  if ((totem.values['transport'] ?? 'knet') !== 'knet') return { lacksKnet: true };
  const links = totem.inner
    .filter(({ name }) => name === 'interface')
    .map(({ values }) => [values['linknumber'] ?? values['ringnumber'] ?? '0', values] as const);
  return links.length === 0 ? {} : { links: Object.fromEntries(links) };
}

function readQuorumDevice(net: Section | undefined): Pick<CorosyncConf, 'device'> {
  return net === undefined
    ? {}
    : { device: { host: net.values['host'] ?? '', algorithm: net.values['algorithm'] ?? '' } };
}

function readDeviceTimeouts(device: Section | undefined): Pick<CorosyncConf, 'deviceTimeouts'> {
  const all = Object.entries(device?.values ?? {}).filter(([name]) => name.endsWith('timeout'));
  return all.length === 0 ? {} : { deviceTimeouts: Object.fromEntries(all) };
}

function readMilliseconds(values: Readonly<Record<string, string>>, key: 'token' | 'consensus') {
  const value = Number(values[key]);
  return Number.isInteger(value) && value > 0 ? { [key]: value } : {};
}

function readCorosyncNode({ values: { name = '', ring0_addr: address = '', ring1_addr: second } }: Section) {
  return { name, address, ...(second === undefined ? {} : { second }) };
}

function findSection(section: Section, path: readonly string[]): Section | undefined {
  const [name, ...rest] = path;
  if (name === undefined) return section;
  const inner = section.inner.find((one) => one.name === name);
  return inner === undefined ? undefined : findSection(inner, rest);
}

function parseSections(text: string): Section {
  const root: Section = { name: '', values: {}, inner: [] };
  const path = [root];
  for (const line of text.split('\n').map((one) => one.trim())) {
    const here = path.at(-1) ?? root;
    const begins = /^(\w+)\s*\{$/.exec(line);
    if (begins !== null) path.push(openSection(here, begins[1] ?? ''));
    else if (line === '}') path.pop();
    else Object.assign(here.values, parseLine(line));
  }
  return root;
}

function openSection(around: Section, name: string): Section {
  const section = { name, values: {}, inner: [] };
  around.inner.push(section);
  return section;
}

function parseLine(line: string): Readonly<Record<string, string>> {
  const [, key, value] = /^(\w+):\s*(.*)$/.exec(line) ?? [];
  return key === undefined || value === undefined ? {} : { [key]: value };
}
