// Prepares the primary's shutdown for a command on another node, which has no superuser's login here. On a standby,
// prepares the promotion with the slots of consumers.
import { getOwn } from '../../lib/own-property.ts';
import { findNode, findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import { writeOwnCheckpoint } from '../../roles/change/checkpoint.ts';
import { findShutdownBlockers } from '../../roles/switchover/shutdown-blockers.ts';
import { shutdownRequestAttribute, shutdownTopic, type ShutdownAnswer } from '../../status/facts/topics/shutdown.ts';
import type { DeclaredActor } from '../actor.ts';
import type { MeasureContext } from '../measurer.ts';
import { prepareSlots } from './slot-preparation.ts';

export function createShutdownTask(): DeclaredActor {
  let answer: ShutdownAnswer | undefined;
  const act = async (context: MeasureContext): Promise<ShutdownAnswer | undefined> => {
    const { view, node, exec, signal } = context;
    const own = findNode(view, node);
    const id = getOwn(own?.attributes, shutdownRequestAttribute.name);
    if (own === undefined || id === undefined) return undefined;
    if (answer?.id === id) return answer;
    if (own === findPrimaryNode(view)) {
      const failure = await writeOwnCheckpoint(view, { exec, stopping: () => signal.aborted });
      answer = { id, failure, blockers: await findShutdownBlockers(view, exec) };
    } else answer = { id, ...(await prepareSlots(own, context)) };
    return answer;
  };
  return { topic: shutdownTopic, intervalMs: 0, limitMs: 86_400_000, act, actions: ['prepare_shutdown'] };
}
