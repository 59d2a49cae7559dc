// What the services of a node see of the region, and how long their commands take.
import type { NodeView, View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { chance } from '../../random.ts';
import { synchronousStandbys } from '../schedule.ts';
import { span, type Node, type World } from '../world.ts';

function readFailure({ now }: World, lrm: Node['lrm']): Pick<NodeView, 'failures' | 'failedAt'> {
  const failure = lrm.bannedUntil > now ? lrm.failure : undefined;
  return { failures: failure?.count ?? Number(lrm.failed), failedAt: failure?.at };
}

/** Returns the region as the node's copy of the CIB shows it. */
export function buildView(world: World, { copy }: Node): View {
  const nodes = world.nodes.map(({ name, lrm }): NodeView => {
    const { online = false, role, reader, attributes } = copy.nodes[name] ?? {};
    return {
      name,
      online,
      role,
      reader,
      standby: false,
      attributes: { ...attributes?.forever, ...attributes?.reboot },
      ...readFailure(world, lrm),
      failing: lrm.failed,
      reason: undefined,
      pendingOperation: undefined,
      monitored: role !== undefined,
    };
  });
  const { mode } = world.schedule;
  return {
    resource: 'pg',
    clone: 'pg-clone',
    parameters: { rep_mode: mode === 'async' ? mode : 'sync', synchronous_standbys: `${synchronousStandbys[mode]}` },
    meta: { 'migration-threshold': '1', 'failure-timeout': '60s' },
    nodes,
    quorate: true,
    maintenance: false,
    permanentMaintenance: [],
    stonith: true,
    devices: [],
    fenceSetup: { nodes: [], devices: [], topology: {}, watchdog: false },
    vip: undefined,
    bans: [],
  };
}

/** A command usually arrives at once. On a saturated machine it takes seconds. */
export const drawCommandMs = (world: World): number =>
  chance(world.random, 0.2) ? span(world, 1000, 15_000) : span(world, 20, 300);
