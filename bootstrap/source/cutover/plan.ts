// Lists the goals of each stage of a move. The cluster is formed before the data, so that this is no downtime. Pure.
import { buildRegionWritableGoal } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import type { Goal } from '../../engine/goal.ts';
import { buildFencingConfiguredGoal } from '../../cluster/cib/goals.ts';
import { listGoalGroups } from '../../plan.ts';
import {
  buildCopiesTakenOverGoal,
  buildOldServerStoppedGoal,
  buildResourcesPushedGoal,
  buildRebuildWalReleasedGoal,
} from './cutover-goals.ts';
import { buildFollowingGoal, buildMoveAbortedGoal } from './follow-goals.ts';

export function listMoveGoals(context: RegionContext): Goal[] {
  const { hosts, data, cluster, resources, service } = listGoalGroups(context);
  const prepared = [...hosts, ...cluster, buildFencingConfiguredGoal(context)];
  const starting = [...resources, buildRegionWritableGoal(context)];
  switch (context.move) {
    case 'prepare':
      return prepared.filter(({ id }) => !(hasSourceOnNode(context) && disturbsLocalServer.includes(id)));
    case 'follow':
      return [...prepared, buildFollowingGoal(context)];
    case 'abort':
      return [buildMoveAbortedGoal(context)];
    case 'cutover': {
      const moved = [buildOldServerStoppedGoal(context), buildCopiesTakenOverGoal(context)];
      const needed = data.filter(({ id }) => !copyGoals.includes(id) && !needlessForClients.includes(id));
      const later = data.filter(({ id }) => needlessForClients.includes(id));
      const tidy = buildRebuildWalReleasedGoal(context);
      return [
        ...prepared,
        ...moved,
        ...needed,
        buildResourcesPushedGoal(context),
        ...starting,
        ...later,
        ...service,
        tidy,
      ];
    }
    default:
      return [...hosts, ...data, ...cluster, ...starting, ...service];
  }
}

/** The application may still use a server on the first node. */
const hasSourceOnNode = ({ spec: { postgres } }: RegionContext): boolean =>
  postgres.source?.in_place === true || postgres.source?.upgrade !== undefined;

const copyGoals = ['postgres/initialised', 'postgres/cloned'];
const needlessForClients = ['archive/timer'];
const disturbsLocalServer = ['nodes/firewall', 'postgres/service'];
