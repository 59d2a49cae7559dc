// Findings about `--replace NODE`, which puts a new machine in the place of a lost node. The lost node must have left
// the cluster, and another node must be the primary.
import { getOwn } from '../../../lib/own-property.ts';
import { findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import type { RegionContext } from '../../context.ts';
import { findClusterFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { isRegionCluster } from '../../cluster/goals.ts';

/** Returns why the node cannot be replaced now. */
export function listReplacementFindings(context: RegionContext, facts: Facts): Message[] {
  const { replaced: host = '' } = context;
  const found = getOwn(facts.hosts, host);
  if (found === undefined || isReplacedAlready(context, found)) return [];
  if (findValueForNode(findClusterFacts(facts)?.status.nodes, host)?.inMembership === true)
    return [{ code: 'REPLACED_IS_MEMBER', host }];
  return findPrimary(context, facts) === undefined ? [{ code: 'REPLACED_WITHOUT_PRIMARY', host }] : [];
}

const isReplacedAlready = (context: RegionContext, { data, corosync }: HostFacts): boolean =>
  data.state === 'ours' && isRegionCluster(context, corosync);
