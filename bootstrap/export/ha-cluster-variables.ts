// The variables of the Ansible role ha_cluster (linux-system-roles) that describe the cluster of a region: Corosync,
// fencing, resources and constraints. The variables are derived from the configuration that bootstrap pushes to
// Pacemaker, so the role and bootstrap build the same cluster.
import { listQuorumHeuristics } from '../../region/inventory/quorum-device.ts';
import { isSecretName } from '../../lib/host/secrets/names.ts';
import type { Values } from '../../lib/pacemaker/cib/element.ts';
import type { Dialect } from '../../lib/pacemaker/dialect.ts';
import { buildReaderConstraintId, formatReaders, readersAttribute } from '../../lib/pacemaker/node-roles.ts';
import type { ResourceOperation } from '../../lib/pacemaker/pcs.ts';
import type { LocationRule } from '../../lib/pacemaker/placement/readers-vip.ts';
import { listLinkTimers, listTotemChanges } from '../../region/inventory/corosync-timeouts.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { buildDesiredConfiguration, type DesiredResource } from '../cluster/cib/desired-configuration.ts';
import { listReaders } from '../cluster/cib/role-differences.ts';
import type { Node, RegionSpec } from '../../region/file/schema.ts';

/**
 * A reference to an Ansible variable that contains a secret. `vault`: the variable's name. `means`: which secret it
 * must contain. An administrator defines the variable in an ansible-vault file.
 */
export type VaultReference = { readonly vault: string; readonly means: string };

export type VariableValue =
  string | number | boolean | VaultReference | readonly VariableValue[] | { readonly [name: string]: VariableValue };

/** Ansible variables, by name. */
export type Variables = Readonly<Record<string, VariableValue>>;

type HaClusterInput = { readonly spec: RegionSpec; readonly layout: NodeLayout; readonly dialect: Dialect };

/**
 * Returns the variables of the Ansible role ha_cluster. An empty list is left out, because an empty list is the role's
 * default.
 */
export function listHaClusterVariables({ spec, layout, dialect }: HaClusterInput): Variables {
  const { properties, defaults, resources, clone, preference, locations, constraints, levels } =
    buildDesiredConfiguration(spec, layout);
  const renamed = Object.fromEntries(
    Object.entries(properties).map(([name, value]) => [dialect.property(name), value]),
  );
  const cloneMeta = toNameValueList({ ...clone.meta, ...preference }).filter(({ value }) => value !== '');
  const all: Variables = {
    ha_cluster_cluster_name: spec.region,
    ha_cluster_hacluster_password: { vault: 'vault_hacluster_password', means: 'password of the user hacluster' },
    ha_cluster_transport: { type: 'knet', links: listLinkOptions(spec) },
    ha_cluster_totem: { options: toNameValueList(listTotemChanges(spec)) },
    ha_cluster_node_options: spec.nodes.map(buildNodeVariables),
    ...buildQuorumVariables(spec),
    ha_cluster_cluster_properties: [{ attrs: toNameValueList(renamed) }],
    ha_cluster_resource_defaults: { meta_attrs: [{ attrs: toNameValueList(defaults) }] },
    ha_cluster_resource_primitives: resources.map((resource) =>
      buildResourceVariables(addReaders(resource, spec), dialect),
    ),
    ha_cluster_resource_clones: [
      { resource_id: clone.of, id: clone.id, promotable: true, meta_attrs: [{ attrs: cloneMeta }] },
    ],
    ha_cluster_stonith_levels: levels.map(({ index, target, devices }) => {
      return { level: Number(index), target, resource_ids: devices.split(',') };
    }),
    ha_cluster_constraints_location: [...locations.map(buildRuleVariables), ...listReaderConstraints(spec)],
    ha_cluster_constraints_colocation: constraints.filter(isColocation).map(buildColocationVariables),
    ha_cluster_constraints_order: constraints.filter((one) => !isColocation(one)).map(buildOrderVariables),
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => !Array.isArray(value) || value.length > 0));
}

function listLinkOptions(spec: RegionSpec): VariableValue {
  const links = spec.nodes.some(({ second_address: second }) => second !== undefined) ? ['0', '1'] : ['0'];
  return links.map((linknumber) => toNameValueList({ linknumber, ...listLinkTimers(spec) }));
}

function buildNodeVariables({ name, address, second_address: second }: Node): VariableValue {
  return {
    node_name: name,
    pcs_address: address,
    corosync_addresses: second === undefined ? [address] : [address, second],
  };
}

function buildQuorumVariables(spec: RegionSpec): Variables {
  const { quorum } = spec;
  if (quorum === undefined) return {};
  const { host, address, algorithm } = quorum;
  const means = `password of the user hacluster on ${host}`;
  return {
    ha_cluster_hacluster_qdevice_password: { vault: 'vault_hacluster_qdevice_password', means },
    ha_cluster_quorum: {
      device: {
        model: 'net',
        model_options: toNameValueList({ host, algorithm, 'pcs-address': address }),
        heuristics_options: toNameValueList(listQuorumHeuristics(spec)),
      },
    },
  };
}

function buildResourceVariables(
  { id, agent, attributes, operations, meta }: DesiredResource,
  dialect: Dialect,
): Variables {
  const attrs = Object.entries(attributes).map(([name, value]) => {
    return { name, value: agent.startsWith('stonith:') && isSecretName(name) ? buildVaultReference(id, name) : value };
  });
  return {
    id,
    agent,
    instance_attrs: [{ attrs }],
    ...(Object.keys(meta).length === 0 ? {} : { meta_attrs: [{ attrs: toNameValueList(meta) }] }),
    operations: operations.map((one) => buildOperationVariables(one, dialect)),
  };
}

/**
 * Returns the variables for one resource operation. The Ansible role passes operations to pcs unchanged, so the option
 * `role` is spelled as the installed pcs expects (Master or Promoted).
 */
function buildOperationVariables({ name, ...options }: ResourceOperation, dialect: Dialect): Variables {
  const pairs = Object.entries(options).map(([key, value]) => [key, key === 'role' ? dialect.role(value) : value]);
  return { action: name, attrs: toNameValueList(Object.fromEntries(pairs) as Values) };
}

function buildVaultReference(device: string, option: string): VaultReference {
  const vault = `vault_${device}_${option}`.replaceAll(/\W/g, '_');
  return { vault, means: `option ${option} of the fence device ${device}` };
}

const isColocation = ({ constraint }: Values): boolean => constraint === 'colocation';

function buildColocationVariables({
  rsc = '',
  'with-rsc': leader = '',
  'with-rsc-role': role = '',
  score = '',
}: Values): Variables {
  return {
    resource_follower: { id: rsc },
    resource_leader: { id: leader, role },
    options: toNameValueList({ score }),
  };
}

function buildRuleVariables({ id, rsc, score, tests }: LocationRule): Variables {
  const rule = tests.map((test) => test.join(' ')).join(' and ');
  return { resource: { id: rsc }, id, rule, options: toNameValueList({ score }) };
}

function addReaders(resource: DesiredResource, spec: RegionSpec): DesiredResource {
  const readers = formatReaders(new Map(listReaders(spec)));
  if (readers === '' || resource.id !== spec.cluster.resources.postgresql) return resource;
  return { ...resource, meta: { ...resource.meta, [readersAttribute]: readers } };
}

/** The Ansible role limits a location constraint to the promotion only if the constraint has a rule. */
function listReaderConstraints({ nodes, cluster }: RegionSpec): readonly Variables[] {
  const { clone } = cluster.resources;
  return nodes
    .filter(({ role }) => role === 'reader')
    .map(({ name }) => ({
      resource: { id: clone, role: 'Promoted' },
      id: buildReaderConstraintId(clone, name),
      rule: `#uname eq ${name}`,
      options: toNameValueList({ score: '-INFINITY' }),
    }));
}

function buildOrderVariables(constraint: Values): Variables {
  const {
    first = '',
    'first-action': before = '',
    then = '',
    'then-action': after = '',
    kind = '',
    symmetrical = '',
  } = constraint;
  return {
    resource_first: { id: first, action: before },
    resource_then: { id: then, action: after },
    options: toNameValueList({ kind, symmetrical }),
  };
}

function toNameValueList(pairs: Values): readonly Variables[] {
  return Object.entries(pairs).map(([name, value]) => ({ name, value }));
}
