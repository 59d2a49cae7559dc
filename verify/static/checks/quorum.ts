// Checks of quorum. Quorum decides which partition continues to run resources.
import { quorumPolicyCheck } from '../../../status/judge/configuration/cluster.ts';
import type { NodeFacts, RegionCheck } from '../facts.ts';
import { passIf, failIfProblems } from '../../../status/judge/configuration/check.ts';

/**
 * Returns the problems in corosync's vote settings. With a quorum device nothing is checked, because the device has
 * votes of its own.
 */
function findVoteProblems({ node, corosync }: NodeFacts, count: number): readonly string[] {
  if (corosync['quorum.device.model'] !== undefined) return [];
  const votes = corosync['runtime.votequorum.expected_votes'] ?? corosync['quorum.expected_votes'] ?? String(count);
  return [
    ...(votes === String(count) ? [] : [`${node}: expected_votes is ${votes}, not ${String(count)}`]),
    ...(count === 2 ? findTwoNodeProblems(node, corosync) : []),
  ];
}

/**
 * Returns the problems in the quorum settings of a two-node cluster. two_node implies wait_for_all, unless
 * corosync.conf disables it.
 */
function findTwoNodeProblems(node: string, corosync: NodeFacts['corosync']): readonly string[] {
  const two = corosync['runtime.votequorum.two_node'] ?? corosync['quorum.two_node'];
  return [
    ...(two === '1' ? [] : [`${node}: two_node is off: if one node fails, the other one stops`]),
    ...(corosync['quorum.wait_for_all'] === '0'
      ? [
          `${node}: wait_for_all is off: a node that starts alone fences the other one, and might be promoted with outdated data`,
        ]
      : []),
  ];
}

export const quorumChecks: readonly RegionCheck[] = [
  quorumPolicyCheck,
  {
    code: 'QUORUM_NOW',
    severity: 'critical',
    asks: 'status',
    says: 'the cluster has quorum',
    source: 'SUSE’s cluster checker Trento',
    judge: ({ cib }) => passIf(cib.view.quorate, cib.view.quorate ? 'yes' : 'no'),
    remedy: 'run pcs status nodes, and start the nodes that are offline',
  },
  {
    code: 'QUORUM_TWO_NODES',
    severity: 'critical',
    asks: 'nodes',
    says: 'corosync expects one vote for each node, and a two-node cluster has two_node and wait_for_all',
    source: 'votequorum(5); SUSE’s cluster checker Trento checks the running value too',
    judge: ({ nodes, cib }) => {
      const count = cib.view.nodes.length;
      return failIfProblems(
        nodes.flatMap((node) => findVoteProblems(node, count)),
        `${String(count)} votes`,
      );
    },
    remedy: 'run pcs quorum update, or pcs cluster setup again; then restart corosync on all nodes',
  },
];
