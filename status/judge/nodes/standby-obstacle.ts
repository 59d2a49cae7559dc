// Reads why a standby cannot be promoted, from the node attribute that its agent writes as `KIND: cause`.
import { getOwn } from '../../../lib/own-property.ts';
import { getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { act, type Problem } from '../finding.ts';
import { findLockout } from './lockout.ts';

const obstacleRemedies: Readonly<Record<string, (node: string) => string>> = {
  REPLAY_PAUSED: (node) => `on ${node}: select pg_wal_replay_resume()`,
  LIMITS_BELOW: (node) =>
    `cfha standby ${node}, then cfha unstandby ${node}: it then starts with the primary's settings. Do not resume replay: that stops the server`,
  SETTING_OUTRANKS: (node) =>
    `remove the setting there; or restart with cfha standby ${node}, then cfha unstandby ${node}: the agent's start overrides it`,
};

/**
 * Returns why the standby cannot be promoted, and the remedy; undefined if it can, or if the node is not a running
 * standby.
 */
export function readPromotionObstacle(view: View, node: NodeView): Problem | undefined {
  return node.role === 'Unpromoted' ? (findLockout(view, node) ?? readReplayObstacle(view, node)) : undefined;
}

function readReplayObstacle(view: View, node: NodeView): Problem | undefined {
  const [, code = '', why = ''] = /^([A-Z_]+): ([^]*)$/.exec(getAttribute(view, node, 'obstacle') ?? '') ?? [];
  if (code === '') return undefined;
  const todo = getOwn(obstacleRemedies, code) ?? ((name: string) => `cfha explain --on ${name}`);
  return {
    code: 'STANDBY_HINDERED',
    node: node.name,
    answer: 'no',
    says: `${node.name}: ${why}`,
    todo: act(todo(node.name)),
  };
}
