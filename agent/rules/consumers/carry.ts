// Decides how a promotion gets the consumers' slots from a primary that has shut down cleanly. docs/decisions/0018
import { isMarkRecorded } from '../../../lib/pacemaker/marks.ts';
import { defaultFetchSeconds } from '../../../meta/wal/unsent.ts';
import { exitAfter, lookAgainAfter, type Decision, type RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute } from '../attributes.ts';
import { banThisNode, electPeer } from '../promotion-score.ts';
import { buildStandbyRestartSteps } from '../settings/standby-obstacle.ts';
import { listFileSources, readSlotRecord } from './record.ts';

/** How long a switchover waits for the list of slots. */
const switchoverLimitMs = 10_000;

/** Only `cfha switchover` lets the former primary continue after a refusal. Any other promotion must take place. */
function canBeCancelled({ snapshot }: RuleArguments): boolean {
  const nodes = Object.values(snapshot.cluster?.nodes ?? {});
  return nodes.some(({ attributes }) => isMarkRecorded(attributes.forever, 'cfha-switchover'));
}

/** With `handover`, this node has all WAL that a consumer can have received (../election/handover.ts). */
function findSlotSource(context: RuleArguments): string | undefined {
  const { snapshot, call } = context;
  return listPeers(call).find(
    (node) =>
      listFileSources(context).includes(node) &&
      findNode(snapshot, node)?.online === true &&
      readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'LATEST' &&
      readAttribute(snapshot, call, { node, key: 'handover' }) !== undefined &&
      readSlotRecord(node, 'consumerSlots', context).length > 0,
  );
}

/**
 * Returns the decision to fetch the slots, or to refuse the promotion without them; undefined if it may continue. It
 * precedes the records of the promotion, so the former primary can be promoted again without an election.
 */
export function fetchConsumerSlots(context: RuleArguments): Decision | undefined {
  const { snapshot } = context;
  const from = findSlotSource(context);
  if (from === undefined) return undefined;
  if (snapshot.slotFetch === undefined) {
    const names = readSlotRecord(from, 'consumerSlots', context).map(({ name }) => name);
    const failoverLimitMs = 1000 * (snapshot.cluster?.fetchSeconds ?? defaultFetchSeconds);
    const limitMs = canBeCancelled(context) ? switchoverLimitMs : failoverLimitMs;
    return lookAgainAfter({ do: 'fetch slots', from, names, limitMs });
  }
  if (snapshot.slotFetch.state !== 'failed' || !canBeCancelled(context)) return undefined;
  const steps = [...banThisNode(context), ...electPeer(from, context)];
  return exitAfter('generic', steps, { code: 'SLOTS_NOT_CARRIED', node: from, because: snapshot.slotFetch.because });
}

/** Returns the restart by which this standby loads the fetched slots; undefined if it needs none. */
export function restartWithSlots(context: RuleArguments): Decision | undefined {
  if (context.snapshot.slotFetch?.state !== 'waiting') return undefined;
  const install: Step = { do: 'install slots', must: canBeCancelled(context) };
  const steps = buildStandbyRestartSteps(context).flatMap((step): readonly Step[] =>
    step.do === 'start server' ? [install, step] : [step],
  );
  return lookAgainAfter(...steps);
}
