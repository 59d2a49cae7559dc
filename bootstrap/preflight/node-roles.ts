// Findings about nodes that cannot become readers now.
import { getOwn } from '../../lib/own-property.ts';
import { siteTicket } from '../../lib/pacemaker/cib/site-role.ts';
import { findValueForNode } from '../../lib/pacemaker/node-name.ts';
import { attributes } from '../../meta/attributes.ts';
import type { RegionContext } from '../context.ts';
import { findClusterFacts, type Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';

export function listNodeRoleFindings(context: RegionContext, facts: Facts, isBuilt: boolean): Message[] {
  const readers = context.spec.nodes.filter(({ role }) => role === 'reader').map(({ name }) => name);
  const cluster = findClusterFacts(facts);
  const dataStatus = attributes.dataStatus.name(context.spec.cluster.resources.postgresql);
  const isSite = cluster?.configuration.constraints.some(({ ticket }) => ticket === siteTicket) === true;
  const isNew = !isBuilt && Object.values(facts.hosts).every(({ data }) => data.state !== 'ours');
  return readers.flatMap((host): Message[] => {
    const obstacles: readonly (readonly [holds: boolean, because: string])[] = [
      [context.adoption !== undefined, 'the pgsql agent has no roles'],
      [isSite, 'the region is a site of a pair'],
      [isNew && host === context.layout.first.name, 'a new region starts with the data of its first node'],
      [
        getOwn(findValueForNode(cluster?.status.nodes, host)?.attributes.forever, dataStatus) === 'LATEST',
        'it is the primary',
      ],
    ];
    return obstacles.filter(([holds]) => holds).map(([, because]) => ({ code: 'READER_REFUSED', host, because }));
  });
}
