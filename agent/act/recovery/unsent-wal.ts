// Executes the step that fetches the unsent WAL of the last primary.
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../../lib/host/system-error.ts';
import { createMembersReader } from '../../../lib/pacemaker/corosync/members.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { readConfiguredValues } from '../../../lib/postgres/data/crash-recovery.ts';
import { requestWal, WalRefusal, type WalEndpoint } from '../../../lib/postgres/wal/unsent/channel.ts';
import { appendWal, type Standby } from '../../../lib/postgres/wal/unsent/receiver.ts';
import { replayPastEnd } from '../../../lib/postgres/wal/unsent/replay.ts';
import { unsentWalPort } from '../../../meta/wal/unsent.ts';
import { timeLeftMs, type ActionContext } from '../../context.ts';
import type { NamedStep, StepOutcome } from '../outcome.ts';
import { buildSuperuserTarget } from '../server.ts';

type FetchStep = NamedStep<'fetch unsent WAL'>;

export function findEndpoint(from: string, ownNode: string): WalEndpoint {
  const { peers, secret } = createMembersReader(ownNode)();
  const peer = peers.find(({ name }) => isSameNode(name, from));
  if (peer === undefined) throw new OperationalError('corosync.conf lacks that node');
  return { host: peer.hosts[0], port: unsentWalPort, secret };
}

function describeStandby({ received, replayed, systemId }: FetchStep, { call, user }: ActionContext): Standby {
  const { pgdata: data, config, start_opt: options } = call.parameters;
  const archivesAlways = (): boolean =>
    asServiceUser(user, () => readConfiguredValues({ data, config, options }))['archive_mode'] === 'always';
  return { data, user, systemId, received: BigInt(received), replayed: BigInt(replayed), archivesAlways };
}

type Limit = Readonly<{ signal: AbortSignal; watch: (pieces: AsyncIterable<Buffer>) => AsyncIterable<Buffer> }>;

function createLimit({ limitMs, must }: FetchStep, context: ActionContext): Limit {
  const controller = new AbortController();
  const abortAfter = (ms: number, because: string): NodeJS.Timeout =>
    setTimeout(() => controller.abort(new OperationalError(because)), ms).unref();
  // The rest of the action's time belongs to the promotion.
  const totalMs = Math.ceil(Math.min(must ? Infinity : limitMs, timeLeftMs(context) / 2));
  abortAfter(totalMs, `the limit of ${totalMs} ms has passed`);
  async function* watch(pieces: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    const pause = abortAfter(limitMs, `nothing has arrived for ${limitMs} ms`);
    for await (const piece of pieces) {
      yield piece;
      pause.refresh();
    }
    clearTimeout(pause);
  }
  return { signal: controller.signal, watch };
}

export async function executeFetchStep(step: FetchStep, context: ActionContext): Promise<StepOutcome> {
  const node = step.from;
  const { signal, watch } = createLimit(step, context);
  try {
    const endpoint = findEndpoint(node, context.call.node);
    const standby = describeStandby(step, context);
    const bytes = await appendWal(standby, (request) => watch(requestWal(request, endpoint, signal)));
    if (bytes > 0 && standby.replayed < standby.received)
      await replayPastEnd(buildSuperuserTarget(context), standby.received, signal);
    return { info: { code: 'WAL_FETCHED', node, bytes } };
  } catch (error) {
    const because = formatErrorMessage(signal.aborted ? signal.reason : error);
    // A node that cannot read its own WAL has lost those commits, and could not restart with them.
    const isKept = step.must && !(error instanceof WalRefusal);
    const reason = { code: 'WAL_NOT_FETCHED', node, because, isKept } as const;
    return isKept ? { failed: reason } : { remark: reason };
  }
}
