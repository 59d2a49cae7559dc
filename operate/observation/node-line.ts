// The line of one node in `cfha status`. Pure.
import { getAttribute, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { formatSize } from '../../lib/units/size.ts';
import type { StandbyLag } from '../status/local-server.ts';

export function formatNode(view: View, node: NodeView, lags: readonly StandbyLag[] = []): string {
  const lag = lags.find((one) => isSameNode(one.node, node.name));
  const words = [
    formatRole(node),
    getAttribute(view, node, 'status'),
    getAttribute(view, node, 'dataStatus'),
    lag && `${formatSize(lag.bytes)} behind${lag.seconds === undefined ? '' : ` (${lag.seconds.toFixed(2)} s)`}`,
    node.failures > 0 ? `failures: ${node.failures}` : undefined,
  ];
  return `${node.name.padEnd(12)} ${words.filter((word) => word !== undefined).join(', ')}`;
}

function formatRole({ online, standby, role }: NodeView): string {
  if (!online) return 'offline';
  if (standby) return 'in standby';
  return role === 'Promoted' ? 'primary' : role === 'Unpromoted' ? 'standby' : 'stopped';
}
