// Fences a node again if it has survived its fencing, as a resumed machine has. After a real boot, Corosync runs before
// PostgreSQL. So a server that listens when its Corosync link comes back has never stopped.
import { setTimeout as sleep } from 'node:timers/promises';
import { canConnect } from '../../../lib/host/network/port-probe.ts';
import { findNode, type NodeView } from '../../../lib/pacemaker/cib/region-view.ts';
import { fenceHistoryArgv, parseFenceHistory, type FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import type { WatcherContext } from '../../region.ts';
import { listNodeAddresses, readPostgresPort } from '../../../operate/roles/confirm-off/signs-of-life.ts';

/**
 * Marks the second fencing in Pacemaker's history. No third follows, because the device may be switching another
 * machine.
 */
const tag = 'cfha-survivor';
/** Pacemaker's history has whole seconds. */
const roundingMs = 1000;
const maxPendingSeconds = 120;

/** `events`: the fencings of one node. `lostMs`: when its link went down. */
export function countsAsFenced(events: readonly FenceEvent[], lostMs: number): boolean {
  const since = events.filter(({ status, endedMs = 0 }) => status === 'success' && endedMs >= lostMs - roundingMs);
  return since.length > 0 && !since.some(({ client }) => client.includes(tag));
}

/** Call this when the link to the node with this Corosync id has come back. */
export async function fenceIfSurvived(context: WatcherContext, id: string, lostMs: number): Promise<void> {
  const { view } = await context.readRegion();
  const name = view.nodes.find(({ corosyncId }) => corosyncId === id)?.name;
  if (name === undefined || view.maintenance) return;
  const probe = (host: string): Promise<boolean> => canConnect({ host, port: readPostgresPort(view) }, 2000);
  const listens = async (): Promise<boolean> => (await Promise.all(listNodeAddresses(name).map(probe))).includes(true);
  const hasSurvived =
    (await listens()) && countsAsFenced(await readEndedFencings(context, name), lostMs) && (await listens());
  if (hasSurvived) await fenceUnlessManaged(context, name);
}

async function readEndedFencings({ exec, signal }: WatcherContext, name: string): Promise<readonly FenceEvent[]> {
  for (let seconds = 0; ; seconds += 1) {
    const history = await exec({ argv: fenceHistoryArgv, timeoutMs: 10_000 });
    const events = parseFenceHistory(history).filter(({ target }) => isSameNode(target, name));
    if (history.code === 0 && events.every(({ status }) => status !== 'pending')) return events;
    if (seconds === maxPendingSeconds) throw new Error(`the fencing of ${name} has no result`);
    await sleep(1000, undefined, { signal });
  }
}

/**
 * A server that Pacemaker starts or monitors is none that it has forgotten. This covers a watcher that is late, or has
 * missed a line.
 */
const isManaged = ({ online, monitored, role, pendingOperation }: NodeView): boolean =>
  online && (monitored || role === 'Unpromoted' || pendingOperation === 'start');

async function fenceUnlessManaged({ exec, log, readRegion }: WatcherContext, name: string): Promise<void> {
  const node = findNode((await readRegion()).view, name);
  if (node === undefined || isManaged(node)) return;
  log(`${name} counts as fenced, but its PostgreSQL has never stopped; fencing it again`);
  const { code, stderr } = await exec({
    argv: ['stonith_admin', `--reboot=${name}`, `--tag=${tag}`],
    timeoutMs: 300_000,
  });
  if (code !== 0) log(`${name} may be a second primary, and its fencing has failed; switch it off: ${stderr}`);
}
