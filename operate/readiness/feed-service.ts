// Whether the feed's repair service works on each node that has one.
import * as z from 'zod';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { exists } from '../../lib/host/files/disk.ts';
import type { NodeView, View } from '../../lib/pacemaker/cib/region-view.ts';
import { feedServiceFiles, feedServiceName } from '../../meta/feed/service.ts';
import type { Warning } from '../../meta/status-problems.ts';
import type { Measurer } from '../measurements/measurer.ts';
import { readTopic, type Topic } from '../measurements/topic.ts';
import type { FactsOutsideCib } from '../status/facts.ts';
import { createLastingJudge, parseFeedServiceState, type FeedServiceVerdict } from './feed-service-verdict.ts';

const topic: Topic<FeedServiceVerdict> = {
  name: 'feed_service',
  subject: 'its repair service',
  schema: z.object({ state: z.enum(['working', 'stopped', 'failing']), says: z.string() }),
};

const maxFileBytes = 1024 ** 2;

export function createFeedServiceMeasurer(): Measurer<FeedServiceVerdict> {
  const judge = createLastingJudge();
  const read = () => parseFeedServiceState(readTextIfSmall(feedServiceFiles.state, maxFileBytes));
  return {
    topic,
    intervalMs: 5000,
    limitMs: 5000,
    measure: () => Promise.resolve(judge(exists(feedServiceFiles.feed) ? read() : 'not installed', monotonicMs())),
  };
}

type Facts = Pick<FactsOutsideCib, 'measurements'>;

/** Returns undefined if the node has no repair service, or has not measured it. */
export function readFeedService(node: NodeView | undefined, { measurements }: Facts): FeedServiceVerdict | undefined {
  const reading = node && readTopic(measurements, node, topic);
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
