// Locks the nodes of a file for the change that this process makes. The lock ends with the command, even if that is
// killed.
import { openChange } from '../../lib/changes/change.ts';
import { getCurrentChange, type HoldingHosts, type NodeRefusal } from '../../lib/changes/current.ts';
import { lockedCode, testLockArgv } from '../../lib/changes/holder.ts';
import { describeCaller } from '../../lib/host/login/caller.ts';
import { findLastLine } from '../../lib/host/hosts.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { Message } from '../../region/messages.ts';

export type NodesLock = { readonly release: () => Promise<void> };

type LockMessage = Extract<Message, { code: 'HOST_LOCKED' | 'UNREACHABLE' }>;

type Locked = Extract<Message, { code: 'HOST_LOCKED' }>;

const readCause = (refused: string): string => findLastLine(refused) ?? 'unknown';
const toLocked = (host: string, refused: string): Locked => ({ code: 'HOST_LOCKED', host, holder: readCause(refused) });

function toMessage({ node: host, code, refused }: NodeRefusal): LockMessage {
  return code === lockedCode ? toLocked(host, refused) : { code: 'UNREACHABLE', host, because: readCause(refused) };
}

export function describeLockFailure(message: LockMessage): string {
  return message.code === 'HOST_LOCKED'
    ? `another change is under way: ${message.holder}. Wait until it has ended; cfha status shows its step`
    : `${message.host} does not answer over ssh: ${message.because}`;
}

/**
 * Locks all nodes or none. The change of a command keeps its nodes until the outcome is recorded, whenever `release` is
 * called.
 */
export async function lockNodes(hosts: HoldingHosts, names: readonly string[]): Promise<NodesLock | LockMessage> {
  const change = getCurrentChange();
  const unrecorded = openChange(
    { command: 'cfha', args: [], by: describeCaller(), isExclusive: true },
    () => undefined,
  );
  const refusal = await (change ?? unrecorded).lock(hosts, names);
  return refusal === undefined ? { release: () => unrecorded.end() } : toMessage(refusal);
}

/**
 * Looks for another change, without a lock and without waiting for that change's programs. A silent node counts as
 * free.
 */
export async function findLockedNode(hosts: HoldingHosts, names: readonly string[]): Promise<Locked | undefined> {
  if (getCurrentChange()?.getLockOwner() !== undefined) return undefined;
  const test = async (node: string): Promise<readonly Locked[]> => {
    const result = await hosts.hold(node, testLockArgv);
    return 'refused' in result && result.code === lockedCode ? [toLocked(node, result.refused)] : [];
  };
  return (await Promise.all(names.map(test))).flat()[0];
}

export const formatLockWarning = ({ holder }: Locked): string => `warning: another change is under way: ${holder}`;

/** `--plan` changes nothing, so it takes no lock, and another change is only a reason for a warning. */
export async function warnInPlaceOfLock(
  hosts: HoldingHosts,
  names: readonly string[],
  { err }: Pick<Output, 'err'>,
): Promise<NodesLock> {
  const busy = await findLockedNode(hosts, names);
  if (busy !== undefined) err(`cfha: ${formatLockWarning(busy)}\n`);
  return { release: () => Promise.resolve() };
}
