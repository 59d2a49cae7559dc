// Whether the feed's repair service works on each node that has one. Pure.
import { feedServiceFiles, feedServiceName } from '../../../meta/feed/service.ts';
import { feedServiceTopic } from '../../facts/topics/feed-service.ts';
import { act, type Warning } from '../finding.ts';
import { readValue, type Servers } from './members.ts';

const warningsByState = {
  stopped: { code: 'FEED_REPAIR_STOPPED', command: `systemctl restart ${feedServiceName}` },
  failing: { code: 'FEED_REPAIR_FAILING', command: `cfha feed status ${feedServiceFiles.feed}` },
} as const;

export function findFeedServiceWarnings(servers: Servers): readonly Warning[] {
  return servers.members.flatMap((node): Warning | [] => {
    const verdict = readValue(servers, node, feedServiceTopic);
    if (verdict === undefined || verdict.state === 'working') return [];
    const { code, command } = warningsByState[verdict.state];
    const todo = act(`journalctl -u ${feedServiceName}, then ${command}`, node.name);
    return { code, node: node.name, says: `the repair service on ${node.name} ${verdict.says}`, todo };
  });
}
