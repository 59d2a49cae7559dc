// Prepares the primary's shutdown for a command on another node, which has no superuser's login here. On a standby,
// prepares the promotion with the slots of consumers.
import { buffer, text } from 'node:stream/consumers';
import { findEndpoint } from '../../agent/act/recovery/unsent-wal.ts';
import { requireUser } from '../../lib/host/identity.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { getOwn } from '../../lib/own-property.ts';
import {
  findNode,
  findPrimaryNode,
  getNodeName,
  listConsumerSlots,
  type NodeView,
} from '../../lib/pacemaker/cib/region-view.ts';
import { parseSlotBundle } from '../../lib/postgres/slots/bundle.ts';
import { stageOldSegments } from '../../lib/postgres/slots/install.ts';
import { requestSegment, requestSlots } from '../../lib/postgres/wal/unsent/channel.ts';
import type { WalOwner } from '../../lib/postgres/wal/unsent/folder.ts';
import { writeOwnCheckpoint } from '../../operate/roles/change/checkpoint.ts';
import { restartsForSlots } from '../../operate/roles/change/consumer-slots.ts';
import { findShutdownBlockers } from '../../operate/roles/switchover/shutdown-blockers.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
import { shutdownRequestAttribute, shutdownTopic, type ShutdownAnswer } from '../../status/facts/topics/shutdown.ts';
import type { DeclaredActor } from '../actor.ts';
import type { MeasureContext } from '../measurer.ts';

/** For each file. */
const transferMs = 120_000;

async function findWalOwner({ view, exec }: MeasureContext): Promise<WalOwner> {
  const { pgdata: data, pgdba } = readAgentParameters(view);
  return { data, user: await requireUser(pgdba, exec) };
}

/** Fetches the WAL that slow consumers need, and that this standby has removed. */
async function fetchWalOfSlots(context: MeasureContext): Promise<void> {
  const { view, node, signal } = context;
  const endpoint = findEndpoint(getNodeName(findPrimaryNode(view)), node);
  const limit = (): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(transferMs)]);
  const offered = parseSlotBundle(await text(requestSlots(endpoint, limit())));
  const slots = offered.slots.filter(({ name }) => listConsumerSlots(view).some((one) => one.name === name));
  await stageOldSegments({ ...offered, slots }, await findWalOwner(context), (name) =>
    buffer(requestSegment(name, endpoint, limit())),
  );
}

/** The restartpoint writes the buffers that the restart would otherwise write while clients wait. */
async function prepareSlots(standby: NodeView, context: MeasureContext): Promise<Omit<ShutdownAnswer, 'id'>> {
  const { view, exec, signal } = context;
  const world = { exec, stopping: () => signal.aborted };
  const unwritten = restartsForSlots(view, standby) ? await writeOwnCheckpoint(view, world) : undefined;
  const unfetched = await fetchWalOfSlots(context).then(() => undefined, formatErrorMessage);
  return { failure: unfetched ?? unwritten, blockers: [] };
}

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
