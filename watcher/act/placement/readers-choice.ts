// Chooses the standby for the readers' virtual IP. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { getReplayDelaySeconds, isReader } from '../../../lib/pacemaker/node-roles.ts';
import { choiceAttribute, type ReadersVip } from '../../../lib/pacemaker/placement/readers-vip.ts';
import { hasAddressFailed, type ReadersChoice } from '../../../status/facts/topics/placement.ts';
import type { LagMemory, Standing } from './readers-lag.ts';

export const isChosen = (node: NodeView | undefined): boolean =>
  getOwn(node?.attributes, choiceAttribute.name) === choiceAttribute.value;

function findExclusion(view: View, node: NodeView, vip: ReadersVip): string | undefined {
  if (getReplayDelaySeconds(node) > 0) return 'has a replay delay';
  if (!node.online) return 'is offline';
  if (node.standby || node.role === undefined || getAttribute(view, node, 'status') === 'STOP')
    return 'does not run PostgreSQL';
  return hasAddressFailed(node, vip) ? 'has failed to start or stop the address' : undefined;
}

function describeStanding(standing: Standing, { maxLagSeconds }: ReadersVip): string {
  const texts = {
    fit: `streams within the lag limit of ${maxLagSeconds} s`,
    'on trial': 'streams, and must show that it keeps up',
    lagging: `lags by more than ${maxLagSeconds} s`,
    reconnecting: 'is not connected to the primary',
    disconnected: 'does not stream',
  };
  return texts[standing];
}

/** A move disconnects the readers. So the address leaves a usable standby only for a node with the role reader. */
export function chooseReadersNode(view: View, vip: ReadersVip, { tracks }: LagMemory): ReadersChoice {
  const standbys = view.nodes.filter(({ role }) => role !== 'Promoted');
  const getStanding = ({ name }: NodeView): Standing => tracks.get(name)?.standing ?? 'disconnected';
  const describe = (node: NodeView): string =>
    `${node.name} ${findExclusion(view, node, vip) ?? describeStanding(getStanding(node), vip)}`;
  const permitted = standbys.filter((node) => findExclusion(view, node, vip) === undefined);
  const usable = [
    ...permitted.filter((node) => isChosen(node) && !['lagging', 'disconnected'].includes(getStanding(node))),
    ...permitted.filter((node) => getStanding(node) === 'fit'),
  ];
  const best = usable.find(isReader) ?? usable[0];
  return best === undefined
    ? { because: standbys.map(describe).join('; ') }
    : { standby: best.name, because: describe(best) };
}
