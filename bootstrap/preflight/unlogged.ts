// Names the unlogged tables before a run that would empty them.
import type { Hosts } from '../../lib/host/hosts.ts';
import { findUnloggedLossOnHost } from '../../lib/postgres/server/unlogged.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../server/data-directory.ts';
import type { Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';
import { postgresRestartText } from '../cluster/cib/configuration-differences.ts';
import { buildResourceParametersSetGoal } from '../cluster/cib/goals.ts';

/**
 * Pacemaker starts every server as a standby, so its restart empties the tables even if the primary stays on its node.
 */
function mayReplacePrimary(context: RegionContext, facts: Facts): boolean {
  const restarts = context.adoption === undefined ? buildResourceParametersSetGoal(context).restarts?.(facts) : [];
  return context.switchover === true || restarts?.includes(postgresRestartText) === true;
}

export async function listUnloggedLosses(context: RegionContext, hosts: Hosts, facts: Facts): Promise<Message[]> {
  const [primary] = Object.entries(facts.hosts).find(([, { server }]) => server.state === 'primary') ?? [];
  if (primary === undefined || !mayReplacePrimary(context, facts)) return [];
  const { data, bindir } = context.layout;
  const losses = await findUnloggedLossOnHost((command) => hosts.run(primary, command), {
    data,
    bindir,
    user: serviceUser,
  });
  return losses.map((loss) => ({ code: 'UNLOGGED_EMPTIED', loss }));
}
