// Whether the cluster has quorum, and keeps it after the loss of a node, with the votes that are really present. Pure.
import { getNodeName, type FailoverObjection, type NodeView } from '../../../lib/pacemaker/cib/region-view.ts';
import { survivesLoss } from '../../../lib/pacemaker/corosync/votes.ts';
import { formatAction } from '../../../meta/status/codes.ts';
import { act, actIfLasting, type Problem } from '../finding.ts';
import type { Region } from '../region.ts';

export function findLostQuorum(region: Region): readonly Problem[] {
  if (region.view.quorate) return [];
  const device = describeSilentDevice(region);
  const says = `this partition of the cluster has no quorum${device === undefined ? '' : `, and ${device.says}`}`;
  return [
    {
      code: 'QUORUM_LOST',
      answer: 'no',
      says,
      todo: act(
        device === undefined ? formatAction('QUORUM_LOST') : `${device.todo}. Also ${formatAction('QUORUM_LOST')}`,
      ),
    },
  ];
}

export function findFragileQuorum(region: Region): readonly Problem[] {
  const { view, votes } = region;
  if (votes === undefined || !view.quorate) return [];
  if ('failure' in votes)
    return [
      {
        code: 'NOT_MEASURED',
        answer: 'unknown',
        says: `Corosync reports no votes: ${votes.failure}`,
        todo: actIfLasting('systemctl status corosync'),
      },
    ];
  const fatal = view.nodes.filter(({ online, corosyncId = '' }) => online && !survivesLoss(votes, corosyncId));
  const device = describeSilentDevice(region);
  if (fatal.length > 0) return explainFatalLoss(region, fatal, device);
  return device === undefined
    ? []
    : [{ code: 'QUORUM_FRAGILE', answer: 'unsure', says: device.says, todo: act(device.todo) }];
}

const tooFewVotes = {
  says: 'Corosync needs every vote',
  todo: 'correct two_node and expected_votes in corosync.conf, or add a quorum device; corosync-quorumtool -s shows the votes',
};

/**
 * A missing node has its own problem, and so has no-quorum-policy=ignore, with which a node continues without quorum.
 */
function explainFatalLoss(
  { view, cib }: Region,
  fatal: readonly NodeView[],
  device: FailoverObjection | undefined,
): readonly Problem[] {
  const isExplained = view.nodes.some(({ online }) => !online) || cib?.properties['no-quorum-policy'] === 'ignore';
  if (device === undefined && (isExplained || view.nodes.length === 1)) return [];
  const { says, todo } = device ?? tooFewVotes;
  const effect = `so the loss of ${fatal.map(getNodeName).join(' or ')} would end the quorum, and stop PostgreSQL`;
  return [{ code: 'QUORUM_FRAGILE', answer: 'no', says: `${says}, ${effect}`, todo: act(todo) }];
}

function describeSilentDevice({ view, votes, corosync }: Region): FailoverObjection | undefined {
  const host = corosync?.device?.host;
  if (host === undefined || votes === undefined || 'failure' in votes) return undefined;
  const ids = votes.members.filter(({ hasDeviceVote }) => !hasDeviceVote).map(({ id }) => id);
  const names = view.nodes
    .filter(({ corosyncId = '' }) => ids.includes(corosyncId))
    .map(getNodeName)
    .join(' and ');
  if (names === '') return undefined;
  return {
    says: `the quorum device ${host} gives no vote to ${names}`,
    todo: `systemctl start corosync-qnetd, on ${host}; if that runs, check its port 5403, and corosync-qdevice on ${names}`,
  };
}
