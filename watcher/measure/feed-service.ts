// Measures whether the feed's repair service works on this node.
import { monotonicMs } from '../../lib/host/clock.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { feedServiceFiles } from '../../meta/feed/service.ts';
import type { Measurer } from '../measurer.ts';
import {
  createLastingJudge,
  feedServiceTopic,
  parseFeedServiceState,
  type FeedServiceVerdict,
} from '../../status/facts/topics/feed-service.ts';

const maxFileBytes = 1024 ** 2;

export function createFeedServiceMeasurer(): Measurer<FeedServiceVerdict> {
  const judge = createLastingJudge();
  const read = () => parseFeedServiceState(readTextIfSmall(feedServiceFiles.state, maxFileBytes));
  return {
    topic: feedServiceTopic,
    intervalMs: 5000,
    limitMs: 5000,
    measure: () => Promise.resolve(judge(exists(feedServiceFiles.feed) ? read() : 'not installed', monotonicMs())),
  };
}
