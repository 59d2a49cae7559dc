// What the Ansible role ha_cluster does with its variables, by its documentation: the commands of pcs for an empty CIB.
type Pair = Readonly<{ name: string; value: string }>;
type Sets = readonly Readonly<{ attrs: readonly Pair[] }>[];
type Ordered = Readonly<{ id: string; action: string }>;

export type RoleVariables = Readonly<{
  ha_cluster_cluster_name: string;
  ha_cluster_node_options: readonly Readonly<{ node_name: string; corosync_addresses: readonly string[] }>[];
  ha_cluster_transport: Readonly<{ type: string; links: readonly (readonly Pair[])[] }>;
  ha_cluster_totem: Readonly<{ options: readonly Pair[] }>;
  ha_cluster_cluster_properties: Sets;
  ha_cluster_resource_defaults: Readonly<{ meta_attrs: Sets }>;
  ha_cluster_resource_primitives: readonly Readonly<{
    id: string;
    agent: string;
    instance_attrs: Sets;
    meta_attrs?: Sets;
    operations: readonly Readonly<{ action: string; attrs: readonly Pair[] }>[];
  }>[];
  ha_cluster_resource_clones: readonly Readonly<{ resource_id: string; id: string; meta_attrs: Sets }>[];
  ha_cluster_stonith_levels?: readonly Readonly<{ level: number; target: string; resource_ids: readonly string[] }>[];
  ha_cluster_constraints_colocation: readonly Readonly<{
    resource_follower: Readonly<{ id: string }>;
    resource_leader: Readonly<{ id: string; role: string }>;
    options: readonly Pair[];
  }>[];
  ha_cluster_constraints_order: readonly Readonly<{
    resource_first: Ordered;
    resource_then: Ordered;
    options: readonly Pair[];
  }>[];
}>;

type Words = readonly string[];
const join = (pairs: readonly Pair[] = []): Words => pairs.map(({ name, value }) => `${name}=${value}`);
/** pcs knows only one set of attributes. */
const first = (sets: Sets = []): Words => join(sets[0]?.attrs);
const meta = (sets: Sets = []): Words => (first(sets).length === 0 ? [] : ['meta', ...first(sets)]);

/** The arguments of `pcs -f CIB`, in the role's order. `promoted`: the promoted role's name in this release of pcs. */
export function cibCommands(given: RoleVariables, promoted = 'Promoted'): Words[] {
  return [
    ...first(given.ha_cluster_cluster_properties).map((pair) => ['property', 'set', pair]),
    ['resource', 'defaults', 'set', 'create', ...meta(given.ha_cluster_resource_defaults.meta_attrs)],
    ...given.ha_cluster_resource_primitives.map(({ id, agent, instance_attrs, meta_attrs, operations }) => [
      ...(agent.startsWith('stonith:') ? ['stonith', 'create', id, agent.slice(8)] : ['resource', 'create', id, agent]),
      ...first(instance_attrs),
      ...meta(meta_attrs),
      ...operations.flatMap(({ action, attrs }) => ['op', action, ...join(attrs)]),
    ]),
    ...given.ha_cluster_resource_clones.map(({ resource_id, id, meta_attrs }) => {
      return ['resource', 'promotable', resource_id, id, ...first(meta_attrs)];
    }),
    ...(given.ha_cluster_stonith_levels ?? []).map(({ level, target, resource_ids }) => {
      return ['stonith', 'level', 'add', String(level), target, ...resource_ids];
    }),
    ...given.ha_cluster_constraints_colocation.map(({ resource_follower, resource_leader, options }) => {
      const score = options.find(({ name }) => name === 'score')?.value ?? 'INFINITY';
      return ['constraint', 'colocation', 'add', resource_follower.id, 'with', promoted, resource_leader.id, score];
    }),
    ...given.ha_cluster_constraints_order.map(({ resource_first: before, resource_then: then, options }) => {
      return ['constraint', 'order', before.action, before.id, 'then', then.action, then.id, ...join(options)];
    }),
  ];
}

/** The command that writes corosync.conf into a file. */
export function corosyncCommand(given: RoleVariables, file: string): Words {
  const nodes = given.ha_cluster_node_options.flatMap(({ node_name, corosync_addresses: all }) => [
    node_name,
    ...all.map((address) => `addr=${address}`),
  ]);
  const { ha_cluster_cluster_name: name, ha_cluster_transport: transport } = given;
  const links = transport.links.flatMap((options) => ['link', ...join(options)]);
  return [
    'pcs',
    'cluster',
    'setup',
    '--corosync_conf',
    file,
    '--overwrite',
    '--no-cluster-uuid',
    name,
    ...nodes,
    'transport',
    transport.type,
    ...links,
    'totem',
    ...join(given.ha_cluster_totem.options),
  ];
}
