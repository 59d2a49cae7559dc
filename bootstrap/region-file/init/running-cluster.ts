// Derives a region file from a running cluster, for `cfha init --from-cluster`.
import { findAddressFamily } from '../../../lib/host/network/address.ts';
import { derivePreferenceKey, deriveReadersKey } from '../../placement/running-keys.ts';
import { isReadersVip } from '../../../lib/pacemaker/placement/readers-vip.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { listColocatedWithPrimary } from '../../../lib/pacemaker/cib/region-vip.ts';
import { parseReaders } from '../../../lib/pacemaker/node-roles.ts';
import { parameters } from '../../../meta/parameters.ts';
import { parseScore, parseDurationSeconds } from '../../../lib/pacemaker/cib/values.ts';
import { defaultTimeoutSeconds, settableParameterNames, operationsWithTimeoutKey } from '../schema/agent.ts';
import { deriveFailoverKeys } from '../../inventory/corosync-timeouts.ts';
import { deriveFencingKeys, listFencingNotes } from './running-fencing.ts';
import { deriveNodeKeys, deriveQuorumKey, listQuorumNotes } from './running-corosync.ts';
import { findCibPasswords, replicationPasswordFile, type PasswordFile } from './present-passwords.ts';
import { listSettingNotes, selectSettingsToPreserve } from './present-settings.ts';
import type { NamedResource, RunningCluster } from './cluster-facts.ts';
import { isOwnAgent, isPostgresAgent } from '../../../meta/agent-names.ts';

type DerivedFile = {
  readonly file: object;
  readonly notes: readonly string[];
  /** Passwords that are readable in the CIB, and the files in which the region file expects them. */
  readonly passwords: readonly PasswordFile[];
};

/** Returns the region file for a running cluster, and notes about missing values and about resources that a region file cannot describe. */
export function deriveRegionFile(running: RunningCluster): DerivedFile | { problem: string } {
  const resources = Object.entries(running.configuration.resources).flatMap(([id, one]): NamedResource[] =>
    one === undefined ? [] : [{ id, ...one }],
  );
  const database = resources.find(({ agent }) => isPostgresAgent(agent));
  if (database === undefined) return { problem: 'the cluster has no resource with the agent pgsql or cfpgsql' };
  const parts = { database, ...findVirtualIps(resources, database, running.configuration) };
  const fences = resources.filter(({ agent }) => agent.startsWith('stonith:'));
  return {
    file: {
      region: running.corosync.name,
      nodes: deriveNodeKeys(running, parseReaders(database.meta)),
      ...deriveQuorumKey(running),
      vip: { ...deriveVipKeys(parts.vip), ...deriveReadersKey(running.configuration) },
      cluster: deriveClusterKeys(parts, running),
      fencing: deriveFencingKeys(fences, running),
      ...(usesCfhaCa(database) ? { tls: { issue: 'internal' } } : {}),
      postgres: derivePostgresKeys(parts, running),
      agent: deriveAgentKeys(database),
    },
    notes: [
      ...listNotes({ ...parts, fences }, resources, running),
      ...listSettingNotes(running.server?.settings ?? {}, running.corosync.nodes.length),
    ],
    passwords: findCibPasswords(database, fences),
  };
}

type RegionResources = {
  readonly database: NamedResource;
  readonly vip: NamedResource | undefined;
  /** The virtual IP to which standbys connect, if clients use another virtual IP. */
  readonly replicationVip: NamedResource | undefined;
};

function findVirtualIps(
  resources: readonly NamedResource[],
  database: NamedResource,
  configuration: Configuration,
): Omit<RegionResources, 'database'> {
  const databaseIds = [database.id, findCloneId(configuration, database.id) ?? database.id];
  const withPrimary = configuration.constraints.flatMap((one) => listColocatedWithPrimary(one, databaseIds));
  const all = resources.filter(({ agent, id }) => agent.endsWith(':IPaddr2') && withPrimary.includes(id));
  const isForStandbys = (one: NamedResource) => one.attributes['ip'] === database.attributes['master_ip'];
  const vip = all.find((one) => !isForStandbys(one)) ?? all[0];
  return { vip, replicationVip: all.find((one) => one !== vip && isForStandbys(one)) };
}

/** Returns the comment lines for the top of the derived region file: what is missing or left out, and what to do next. */
function listNotes(
  { database, vip, replicationVip, fences }: RegionResources & { fences: readonly NamedResource[] },
  all: readonly NamedResource[],
  running: RunningCluster,
): string[] {
  const others = all.filter((one) => ![database, vip, replicationVip, ...fences].includes(one) && !isReadersVip(one));
  return [
    'Written from the running cluster, without passwords. Write each password into the named file, with mode 0600.',
    'To let cfha manage the running cluster, run cfha adopt with this file.',
    ...(vip === undefined ? ['No IPaddr2 resource follows the primary. Set vip.address.'] : []),
    ...(fences.length === 0 ? ['The cluster has no fence device, so its data are not safe. Set fencing.'] : []),
    ...(isOwnAgent(database.agent)
      ? [
          'If the region has the keys backup, postgres.archive, postgres.memory or postgres.wal, add them: they are not derived.',
        ]
      : []),
    ...listFencingNotes(fences),
    ...listQuorumNotes(running),
    ...listDatabaseNotes(running.server?.databases ?? []),
    ...(usesCfhaCa(database)
      ? [
          'The region has TLS. Copy the folder of its CA into the directory of this file, or set nodes[].tls instead of tls.',
        ]
      : []),
    ...(restartsOnPromote(database)
      ? [
          'restart_on_promote=true is left out: with it, a promotion starts no new timeline, and a former primary cannot be rewound.',
        ]
      : []),
    ...others.map(
      ({ id, agent }) => `The resource ${id} (${agent}) is not part of a region file. cfha does not change it.`,
    ),
  ];
}

function listDatabaseNotes([first, ...others]: readonly { readonly name: string }[]): string[] {
  if (first === undefined)
    return ['PostgreSQL on this node did not answer or has no database. Set postgres.database and postgres.clients.'];
  return others.length === 0 ? [] : [`Other databases stay as they are: ${others.map(({ name }) => name).join(', ')}.`];
}

/** Whether standbys verify the primary's certificate against the CA certificate that cfha has installed. */
function usesCfhaCa({ attributes }: NamedResource): boolean {
  return attributes['primary_conninfo_opt']?.includes('/.cfha/ca.pem') === true;
}

function deriveVipKeys(vip: NamedResource | undefined): { address: string; prefix: number } {
  const address = vip?.attributes['ip'] ?? '';
  const usualPrefix = findAddressFamily(address) === 'ipv6' ? 64 : 24;
  return { address, prefix: Number(vip?.attributes['cidr_netmask'] ?? usualPrefix) };
}

/** Returns the value of the region-file key `cluster`: the ids of the resources, and how Pacemaker reacts to failures. */
function deriveClusterKeys(
  { database, vip, replicationVip }: RegionResources,
  { configuration, corosync }: RunningCluster,
): object {
  const { resourceDefaults: defaults } = configuration;
  const clone = findCloneId(configuration, database.id);
  const meta = (name: string) => getOwn(database.meta, name) ?? getOwn(defaults, name);
  const number = (key: string, value: number | undefined) =>
    value === undefined || value < 0 ? {} : { [key]: Math.min(value, 1_000_000) };
  return {
    ...deriveFailoverKeys(corosync),
    ...derivePreferenceKey(configuration, clone),
    ...number('stickiness', parseScore(defaults['resource-stickiness'])),
    ...number('migration_threshold', parseScore(meta('migration-threshold'))),
    ...number('failure_timeout', parseDurationSeconds(meta('failure-timeout'))),
    resources: {
      postgresql: database.id,
      ...(clone === undefined ? {} : { clone }),
      ...(vip === undefined ? {} : { vip: vip.id }),
      ...(replicationVip === undefined ? {} : { replication_vip: replicationVip.id }),
    },
  };
}

const noServerFacts = { databases: [], networks: [] };

function derivePostgresKeys(resources: RegionResources, { server = noServerFacts, corosync }: RunningCluster): object {
  const { version, databases, networks, settings: present = {} }: NonNullable<RunningCluster['server']> = server;
  const { name, owner } = databases[0] ?? { name: '', owner: '' };
  const settings = selectSettingsToPreserve(present, corosync.nodes.length);
  return {
    ...(version === undefined ? {} : { version }),
    ...deriveDataAndPortKeys(resources.database),
    replication: deriveReplicationKeys(resources),
    database: { name, owner, password: { file: `${owner === '' ? 'owner' : owner}.password` } },
    clients: networks,
    ...(Object.keys(settings).length === 0 ? {} : { settings }),
  };
}

function deriveReplicationKeys({ database: { attributes }, replicationVip }: RegionResources): object {
  const mode = attributes['rep_mode'] === 'sync' ? 'sync' : 'async';
  const standbys = Number(attributes['synchronous_standbys']);
  return {
    mode,
    ...(mode === 'sync' && standbys > 0 ? { synchronous_standbys: standbys } : {}),
    user: attributes['repuser'] ?? parameters.repuser.default,
    password: { file: replicationPasswordFile },
    ...(replicationVip === undefined ? {} : { vip: deriveVipKeys(replicationVip) }),
  };
}

function findCloneId({ clones }: Configuration, resource: string): string | undefined {
  return Object.entries(clones).find(([, one]) => one?.of === resource)?.[0];
}

function deriveDataAndPortKeys({ attributes }: NamedResource): object {
  const { pgdata, pgport } = attributes as Readonly<Record<string, string | undefined>>;
  return { ...(pgdata === undefined ? {} : { data: pgdata }), port: Number(pgport ?? parameters.pgport.default) };
}

function deriveAgentKeys(database: NamedResource): object {
  return {
    parameters: selectSettableParameters(database),
    timeouts: selectTimeoutsAboveDefault(database),
    intervals: deriveMonitorIntervals(database),
  };
}

/** Returns the operations whose timeout in the cluster is longer than the default, with the timeout in seconds. */
function selectTimeoutsAboveDefault({ operations }: NamedResource): object {
  const seconds = (name: string) =>
    Math.max(...operations.filter((one) => one.name === name).map((one) => parseDurationSeconds(one['timeout']) ?? 0));
  const long = operationsWithTimeoutKey.map((name) => [name, Math.ceil(seconds(name))] as const);
  return Object.fromEntries(long.filter(([, value]) => value > defaultTimeoutSeconds));
}

/**
 * Returns the intervals of the monitors in seconds, for `agent.intervals`. Returns {} unless the primary and the standbys have different
 * intervals in whole seconds, because the region file accepts nothing else.
 */
function deriveMonitorIntervals({ operations }: NamedResource): object {
  const monitors = operations.filter(({ name }) => name === 'monitor');
  const interval = (isPrimary: boolean) =>
    parseDurationSeconds(monitors.find((one) => (one['role'] === 'Promoted') === isPrimary)?.interval);
  const [primary, standby] = [interval(true), interval(false)];
  const isWhole = (value: number | undefined) => Number.isInteger(value) && value !== 0;
  return isWhole(primary) && isWhole(standby) && primary !== standby ? { primary, standby } : {};
}

const restartsOnPromote = ({ attributes }: NamedResource): boolean =>
  (attributes['restart_on_promote'] ?? 'false') !== 'false';

/** Returns the resource's parameters that the region file may set in `agent.parameters`. */
function selectSettableParameters({ attributes }: NamedResource): object {
  const isSettable = (name: string) => name !== 'restart_on_promote' && settableParameterNames.includes(name);
  return Object.fromEntries(Object.entries(attributes).filter(([name]) => isSettable(name)));
}
