// Prepares a standby to load the slots of the primary, while clients still work.
import { buffer, text } from 'node:stream/consumers';
import { findEndpoint } from '../../agent/act/recovery/unsent-wal.ts';
import { requireUser } from '../../lib/host/identity.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { findPrimaryNode, getNodeName, listConsumerSlots, type NodeView } from '../../lib/pacemaker/cib/region-view.ts';
import { parseSlotBundle } from '../../lib/postgres/slots/bundle.ts';
import { stageOldSegments } from '../../lib/postgres/slots/install.ts';
import { requestSegment, requestSlots } from '../../lib/postgres/wal/unsent/channel.ts';
import type { WalOwner } from '../../lib/postgres/wal/unsent/folder.ts';
import { writeOwnCheckpoint } from '../../roles/change/checkpoint.ts';
import { restartsForSlots } from '../../roles/change/consumer-slots.ts';
import type { ShutdownAnswer } from '../../status/facts/topics/shutdown.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';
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
export async function prepareSlots(standby: NodeView, context: MeasureContext): Promise<Omit<ShutdownAnswer, 'id'>> {
  const { view, exec, signal } = context;
  const world = { exec, stopping: () => signal.aborted };
  const unwritten = restartsForSlots(view, standby) ? await writeOwnCheckpoint(view, world) : undefined;
  const unfetched = await fetchWalOfSlots(context).then(() => undefined, formatErrorMessage);
  return { failure: unfetched ?? unwritten, blockers: [] };
}
