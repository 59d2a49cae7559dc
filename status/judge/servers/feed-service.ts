// Whether the feed's repair service works on each node that has one. Pure.
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import { feedServiceFiles, feedServiceName } from '../../../meta/feed/service.ts';
import type { Warning } from '../../../meta/status-problems.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { readTopic } from '../../facts/topic.ts';
import { feedServiceTopic, type FeedServiceVerdict } from '../../facts/topics/feed-service.ts';

type Facts = Pick<FactsOutsideCib, 'measurements'>;

/** Returns undefined if the node has no repair service, or has not measured it. */
export function readFeedService(node: NodeView | undefined, { measurements }: Facts): FeedServiceVerdict | undefined {
  const reading = node && readTopic(measurements, node, feedServiceTopic);
  return reading !== undefined && 'value' in reading ? reading.value : undefined;
}

const warningsByState = {
  stopped: { code: 'FEED_REPAIR_STOPPED', command: `systemctl restart ${feedServiceName}` },
  failing: { code: 'FEED_REPAIR_FAILING', command: `cfha feed status ${feedServiceFiles.feed}` },
} as const;

export function findFeedServiceWarnings({ nodes }: View, facts: Facts): readonly Warning[] {
  return nodes.flatMap((node): Warning | [] => {
    const verdict = readFeedService(node, facts);
    if (verdict === undefined || verdict.state === 'working') return [];
    const { code, command } = warningsByState[verdict.state];
    const todo = `journalctl -u ${feedServiceName}, then ${command}, on ${node.name}`;
    return { code, node: node.name, says: `the repair service on ${node.name} ${verdict.says}`, todo };
  });
}
