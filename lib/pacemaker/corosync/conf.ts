// Reads corosync.conf: the cluster's name, its nodes and its quorum device. corosync.conf(5): sections in braces, lines
// `key: value`.

export type CorosyncConf = {
  readonly name: string;
  readonly nodes: readonly { readonly name: string; readonly address: string; readonly second?: string }[];
  /** The option two_node: true if one of two nodes keeps quorum when the other is lost. */
  readonly twoNode: boolean;
  /**
   * The option wait_for_all: true if a starting node gets quorum only after it has seen all other nodes. The default is
   * the value of two_node.
   */
  readonly waitForAll: boolean;
  readonly device?: { readonly host: string; readonly algorithm: string };
  /** The options timeout and sync_timeout of the quorum device, if one of them is set. */
  readonly deviceTimeouts?: Readonly<Record<string, string>>;
  /** The options of the quorum device's heuristics, if it has any. */
  readonly heuristics?: Readonly<Record<string, string>>;
  /** The token timeout in milliseconds; undefined: Corosync's default. */
  readonly token?: number;
  /** The consensus timeout in milliseconds; undefined: 1.2 times the token timeout. */
  readonly consensus?: number;
  /** The options of each section `interface`, by the number of its link. */
  readonly links?: Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;
  /** Set if the transport is udp or udpu, which have no pings. */
  readonly lacksKnet?: true;
};

type Section = { readonly name: string; readonly entries: [string, string][]; readonly inner: Section[] };
type Values = Readonly<Record<string, string>>;

/**
 * Returns the content of a corosync.conf. A line that Corosync would refuse is skipped, because a running cluster does
 * not depend on it.
 */
export function parseCorosyncConf(text: string): CorosyncConf {
  const root = parseSections(text);
  const totem = mergeValues(listSections(root, 'totem'));
  return {
    name: totem['cluster_name'] ?? '',
    ...readMilliseconds('token', totem['token']),
    ...readMilliseconds('consensus', totem['consensus']),
    ...((totem['transport'] ?? 'knet') === 'knet' ? readLinks(root) : { lacksKnet: true }),
    nodes: readNodes(root),
    ...readQuorumOptions(root),
    ...readQuorumDevice(root),
    ...readDeviceTimeouts(root),
    ...readHeuristics(root),
  };
}

export function parseTotemOptions(text: string): ReadonlyMap<string, string> {
  return new Map(listSections(parseSections(text), 'totem').flatMap(({ entries }) => entries));
}

/**
 * Returns two_node and wait_for_all. votequorum(5): "enabling two_node: 1 automatically enables wait_for_all". An
 * explicit `wait_for_all: 0` overrides that default.
 */
function readQuorumOptions(root: Section): Pick<CorosyncConf, 'twoNode' | 'waitForAll'> {
  const { two_node: twoNode, wait_for_all: waitForAll = twoNode } = mergeValues(listSections(root, 'quorum'));
  return { twoNode: isPositive(twoNode), waitForAll: isPositive(waitForAll) };
}

function readLinks(root: Section): Pick<CorosyncConf, 'links'> {
  const byNumber = Map.groupBy(listSections(root, 'totem', 'interface'), (section) => {
    const { ringnumber = '0', linknumber = ringnumber } = mergeValues([section]);
    return linknumber;
  });
  const links = [...byNumber].map(([link, sections]) => [link, mergeValues(sections)] as const);
  return links.length === 0 ? {} : { links: Object.fromEntries(links) };
}

/** Corosync counts the nodes of each `nodelist` from 0, so a second list overwrites the first one. */
function readNodes(root: Section): CorosyncConf['nodes'] {
  const numbered = listSections(root, 'nodelist').flatMap((list) => [...listSections(list, 'node').entries()]);
  return [...Map.groupBy(numbered, ([n]) => n).values()].map((same) => {
    const { name = '', ring0_addr: address = '', ring1_addr: second } = mergeValues(same.map(([, node]) => node));
    return { name, address, ...(second === undefined ? {} : { second }) };
  });
}

function readQuorumDevice(root: Section): Pick<CorosyncConf, 'device'> {
  const sections = listSections(root, 'quorum', 'device', 'net');
  const { host = '', algorithm = '' } = mergeValues(sections);
  return sections.length === 0 ? {} : { device: { host, algorithm } };
}

function readDeviceTimeouts(root: Section): Pick<CorosyncConf, 'deviceTimeouts'> {
  const device = mergeValues(listSections(root, 'quorum', 'device'));
  const all = Object.entries(device).filter(([name]) => name.endsWith('timeout'));
  return all.length === 0 ? {} : { deviceTimeouts: Object.fromEntries(all) };
}

function readHeuristics(root: Section): Pick<CorosyncConf, 'heuristics'> {
  const heuristics = mergeValues(listSections(root, 'quorum', 'device', 'heuristics'));
  return Object.keys(heuristics).length === 0 ? {} : { heuristics };
}

function readMilliseconds(key: 'token' | 'consensus', value: string | undefined): Pick<CorosyncConf, typeof key> {
  return isPositive(value) ? { [key]: Number(value) } : {};
}

const isPositive = (value = ''): boolean => /^[1-9]\d*$/.test(value);

function listSections(section: Section, ...[name, ...rest]: readonly string[]): readonly Section[] {
  if (name === undefined) return [section];
  return section.inner.filter((one) => one.name === name).flatMap((one) => listSections(one, ...rest));
}

/** A section may occur more than once, and the last value of a key counts. */
const mergeValues = (sections: readonly Section[]): Values =>
  Object.fromEntries(sections.flatMap(({ entries }) => entries));

/** Corosync refuses a line that is longer. */
const maxLineLength = 511;

/** Only a whole line can be a comment: a `#` after a value belongs to the value, as quotes do. */
function parseSections(text: string): Section {
  const root: Section = { name: '', entries: [], inner: [] };
  const path = [root];
  const lines = text
    .split(/\r?\n|\r$/)
    .filter(({ length }) => length <= maxLineLength)
    .map(trimBlanks);
  for (const line of lines.filter((one) => !one.startsWith('#'))) {
    const here = path.at(-1) ?? root;
    if (line.endsWith('{')) path.push(openSection(here, line));
    else if (line === '}') path.pop();
    else if (line.includes(':')) here.entries.push(parseEntry(line));
  }
  return root;
}

/** Other white space, such as a no-break space in UTF-8, is part of a name or a value for Corosync. */
const trimBlanks = (text: string): string => text.replaceAll(/^[ \t]+|[ \t]+$/g, '');

function openSection(around: Section, line: string): Section {
  const section = { name: line.replace(/[ \t:]*\{$/, ''), entries: [], inner: [] };
  around.inner.push(section);
  return section;
}

/**
 * The keys whose value is a text even if it has only digits. Corosync reads each number as decimal, also `+3000` and
 * `03000`.
 */
const textKeyPattern = /name$|^host$/;

function parseEntry(line: string): [string, string] {
  const colon = line.indexOf(':');
  const key = trimBlanks(line.slice(0, colon));
  const value = trimBlanks(line.slice(colon + 1));
  return [key, /^\+?\d+$/.test(value) && !textKeyPattern.test(key) ? String(BigInt(value)) : value];
}

/**
 * True if at most one partition can have quorum. With lms and wait_for_all, a node that loses the device keeps the
 * device's vote.
 */
export function hasDecidingDevice({ device, twoNode, waitForAll }: CorosyncConf): boolean {
  return device !== undefined && !twoNode && !(device.algorithm === 'lms' && waitForAll);
}
