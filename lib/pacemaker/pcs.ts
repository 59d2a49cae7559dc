// Builds the command lines of pcs. dialect.ts has the differences between releases.
import type { Argv } from '../host/processes/exec.ts';
import type { Values } from './cib/element.ts';
import { spellProperties, type Dialect } from './dialect.ts';

export type ResourceOperation = { readonly name: string } & Values;

type NodeAddress = { readonly name: string; readonly address: string; readonly second_address?: string | undefined };

type Resource = { readonly id: string; readonly agent: string };

/** pcs 0.12 refuses a fence device in the commands below `pcs resource`. */
const isFenceDevice = ({ agent }: Resource): boolean => agent.startsWith('stonith:');

const formatOptions = (pairs: Values): string[] => Object.entries(pairs).map(([name, value]) => `${name}=${value}`);
const formatAddresses = (nodes: readonly NodeAddress[]): string[] =>
  nodes.flatMap(({ name, address }) => [name, `addr=${address}`]);
/** Like `formatAddresses`, but adds each node's address in Corosync's second ring (network), if it has one. */
const formatRingAddresses = (nodes: readonly NodeAddress[]): string[] =>
  nodes.flatMap(({ name, address, second_address: second }) => [
    name,
    `addr=${address}`,
    ...(second === undefined ? [] : [`addr=${second}`]),
  ]);

/**
 * Returns the command that authenticates the nodes for pcs. The command reads the password of hacluster from standard
 * input.
 */
export const hostAuthArgv = (nodes: readonly NodeAddress[]): Argv => [
  'pcs',
  'host',
  'auth',
  '-u',
  'hacluster',
  ...formatAddresses(nodes),
];
/**
 * Options of Corosync's section `totem`, such as token. An empty value removes an option, so that Corosync's default is
 * used.
 */
export type TotemOptions = Readonly<Record<string, string>>;

const formatTotem = (options: TotemOptions): readonly string[] =>
  Object.keys(options).length === 0
    ? []
    : ['totem', ...Object.entries(options).map(([name, value]) => `${name}=${value}`)];

export const clusterSetupArgv = (name: string, nodes: readonly NodeAddress[], totem: TotemOptions): Argv => [
  'pcs',
  'cluster',
  'setup',
  name,
  ...formatRingAddresses(nodes),
  ...formatTotem(totem),
  '--force',
];
export const nodeAddArgv = (nodes: readonly NodeAddress[]): Argv => [
  'pcs',
  'cluster',
  'node',
  'add',
  ...formatRingAddresses(nodes),
  '--enable',
  '--start',
];

/** For a node that is down. pcs needs --force, because it cannot ask that node whether the quorum would remain. */
export const nodeRemoveArgv = (node: string): Argv => [
  'pcs',
  'cluster',
  'node',
  'remove',
  node,
  '--skip-offline',
  '--force',
];

/** Returns the command that changes options of Corosync on all nodes, while the cluster runs. */
export const totemUpdateArgv = (totem: TotemOptions): Argv => [
  'pcs',
  'cluster',
  'config',
  'update',
  ...formatTotem(totem),
];
/** Returns the command that adds a second ring (network) to a running cluster. */
export const linkAddArgv = (nodes: readonly NodeAddress[]): Argv => [
  'pcs',
  'cluster',
  'link',
  'add',
  ...nodes.map(({ name, address }) => `${name}=${address}`),
];
export const quorumDeviceAddArgv = (host: string, algorithm: string, timeouts: Values = {}): Argv => [
  'pcs',
  'quorum',
  'device',
  'add',
  ...formatOptions(timeouts),
  'model',
  'net',
  `host=${host}`,
  `algorithm=${algorithm}`,
];
export const quorumDeviceUpdateArgv = (host: string, algorithm: string, timeouts: Values = {}): Argv => [
  'pcs',
  'quorum',
  'device',
  'update',
  ...formatOptions(timeouts),
  'model',
  `host=${host}`,
  `algorithm=${algorithm}`,
];
export const quorumDeviceRemoveArgv: Argv = ['pcs', 'quorum', 'device', 'remove'];
/** Replaces this node's certificate by one from the quorum host. pcs has the command for the system role ha_cluster. */
export const quorumCertificateArgv = (host: string, cluster: string): Argv => [
  'pcs',
  'quorum',
  'device',
  'setup_local_qnetd_certs',
  host,
  cluster,
];
export const quorumHeuristicsArgv = (options: Values): Argv => [
  'pcs',
  'quorum',
  'device',
  'update',
  'heuristics',
  ...formatOptions(options),
];
export const clusterStartArgv = (seconds: number): Argv => [
  'pcs',
  'cluster',
  'start',
  '--all',
  `--wait=${String(seconds)}`,
];

/** Returns the command that saves the CIB of the running cluster in a file. */
export const saveCibArgv = (file: string): Argv => ['pcs', 'cluster', 'cib', file];
/** Returns the command that applies the difference between two CIB files to the cluster, in one transaction. */
export const pushCibArgv = (file: string, original: string): Argv => [
  'pcs',
  'cluster',
  'cib-push',
  file,
  `diff-against=${original}`,
];

/** Returns functions that build the commands for changing a CIB in a file. */
export const createCibEditor = (file: string, dialect: Dialect) => {
  const pcs = (...args: string[]): Argv => ['pcs', '-f', file, ...args];
  const { role } = dialect;
  const operation = ({ name, id: _, ...rest }: ResourceOperation) => [name, ...formatOptions(inRoles(rest))];
  const inRoles = (pairs: Values): Values =>
    pairs['role'] === undefined ? pairs : { ...pairs, role: role(pairs['role']) };
  const operations = (all: readonly ResourceOperation[]) => all.flatMap((one) => ['op', ...operation(one)]);
  const meta = (pairs: Values) => (Object.keys(pairs).length === 0 ? [] : ['meta', ...formatOptions(pairs)]);
  return {
    /** `stored`: the names in the CIB. */
    properties: (pairs: Values, stored: readonly string[] = []) =>
      pcs('property', 'set', ...formatOptions(spellProperties(pairs, stored, dialect))),
    defaults: (pairs: Values) => pcs('resource', 'defaults', 'update', ...formatOptions(pairs)),
    create: (r: {
      id: string;
      agent: string;
      attributes: Values;
      operations: readonly ResourceOperation[];
      meta: Values;
    }) => {
      const [kind = '', ...agent] = r.agent.split(':');
      const created =
        kind === 'stonith' ? ['stonith', 'create', r.id, ...agent] : ['resource', 'create', r.id, r.agent];
      return pcs(...created, ...formatOptions(r.attributes), ...operations(r.operations), ...meta(r.meta));
    },
    /** Returns the command that sets parameters of a resource. */
    update: (resource: Resource, pairs: Values) =>
      pcs(isFenceDevice(resource) ? 'stonith' : 'resource', 'update', resource.id, ...formatOptions(pairs)),
    meta: (id: string, pairs: Values) => pcs('resource', 'meta', id, ...formatOptions(pairs)),
    deviceMeta: (id: string, pairs: Values) => pcs('stonith', 'update', id, ...meta(pairs)),
    /** For a fence device, `update` adds the operation, because pcs 0.10 has no `stonith op`. */
    addOperation: (resource: Resource, one: ResourceOperation) =>
      isFenceDevice(resource)
        ? pcs('stonith', 'update', resource.id, ...operations([one]))
        : pcs('resource', 'op', 'add', resource.id, ...operation(one)),
    removeOperation: (id: string) => pcs('resource', 'op', 'remove', id),
    /**
     * `pcs resource meta` is deprecated for fence devices, and `pcs stonith enable` does not override the resource
     * defaults.
     */
    enableDevice: (id: string): Argv => [
      'env',
      `CIB_file=${file}`,
      'crm_resource',
      `--resource=${id}`,
      '--meta',
      '--set-parameter=target-role',
      '--parameter-value=Started',
    ],
    /** pcs can give a location constraint a role only by a rule, whose syntax differs between its releases. */
    forbidPromotion: (id: string, clone: string, node: string): Argv => [
      'env',
      `CIB_file=${file}`,
      'cibadmin',
      '--create',
      '--scope=constraints',
      `--xml-text=<rsc_location id="${id}" rsc="${clone}" node="${node}" role="${role('Promoted')}" score="-INFINITY"/>`,
    ],
    removeConstraint: (id: string) => pcs('constraint', 'delete', id),
    /** The releases of pcs differ in their syntax for rules. */
    addLocation: (xml: string): Argv => [
      'env',
      `CIB_file=${file}`,
      'cibadmin',
      '--create',
      '--scope',
      'constraints',
      `--xml-text=${xml}`,
    ],
    addLevel: (index: string, node: string, devices: readonly string[]) =>
      pcs('stonith', 'level', 'add', index, node, ...devices),
    removeLevel: (index: string, node: string) => pcs('stonith', 'level', 'remove', index, ...dialect.target(node)),
    promotable: (id: string, of: string, pairs: Values) => pcs('resource', 'promotable', of, id, ...meta(pairs)),
    withPromoted: (rsc: string, clone: string) =>
      pcs('constraint', 'colocation', 'add', rsc, 'with', role('Promoted'), clone, 'INFINITY'),
    order: (first: readonly [string, string], then: readonly [string, string], pairs: Values) =>
      pcs('constraint', 'order', ...first, 'then', ...then, ...formatOptions(pairs)),
  };
};

export type CibEditor = ReturnType<typeof createCibEditor>;
