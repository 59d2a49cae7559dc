// Switches a fenced machine on again, for `fencing.power_on: watcher`. With that setting, Pacemaker's fence action
// `reboot` only switches the machine off, so the promotion does not wait for the power-on. See docs/decisions/0029.
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { followLines } from '../../../lib/host/processes/long-running.ts';
import { readLocalName } from '../../../lib/pacemaker/attributes.ts';
import { fenceHistoryArgv, parsePowerHistory, type FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { watcherName } from '../../../meta/watcher.ts';
import type { WatcherContext } from '../../region.ts';

/**
 * The watcher ignores fencings that are older than this. By then an administrator may be working on the machine, and
 * may want it to stay off.
 */
const maxFencingAgeMs = 600_000;

/**
 * Returns the nodes that `node` has recently fenced with the action `reboot`, and must now switch on. Only the last
 * fence action for each node counts. After a later `on` the machine already runs, and a later `off` means that an
 * administrator wants it to stay off.
 */
export function listUnfinishedReboots(events: readonly FenceEvent[], node: string, nowMs: number): readonly string[] {
  const last = new Map(events.filter(({ status }) => status !== 'failed').map((event) => [event.target, event]));
  return [...last.values()]
    .filter(({ action, delegate = '' }) => action === 'reboot' && isSameNode(delegate, node))
    .filter(({ endedMs = -Infinity }) => nowMs - endedMs < maxFencingAgeMs)
    .map(({ target }) => target);
}

/**
 * Reads the fencing history at the start, and whenever Pacemaker's log mentions a reboot. Throws `OperationalError` if
 * the history cannot be read, or a machine cannot be switched on.
 */
export async function watchFencings(context: WatcherContext): Promise<void> {
  // With --lines=1, journalctl first prints one old line, which triggers the first reading of the history. At that time
  // journalctl already follows the log, so no later fencing is missed.
  const argv = ['journalctl', '--follow', '--merge', '--lines=1', '--output=cat', '--unit=pacemaker.service'] as const;
  let isFirst = true;
  for await (const line of followLines(argv, context.signal)) {
    if (isFirst || /\breboot\b/.test(line)) await switchFencedNodesOn(context);
    isFirst = false;
  }
}

async function switchFencedNodesOn({ exec, log }: WatcherContext): Promise<void> {
  const history = await exec({ argv: fenceHistoryArgv, timeoutMs: 10_000 });
  if (history.code !== 0) throw new OperationalError('Pacemaker does not report its fencing history yet');
  const events = parsePowerHistory(history);
  if (events.length === 0) return;
  for (const target of listUnfinishedReboots(events, await readLocalName(exec), timeOfDayMs())) {
    log(`${target} is fenced; switching its machine on`);
    const { code, stderr } = await exec({
      argv: ['stonith_admin', `--unfence=${target}`, `--tag=${watcherName}`],
      timeoutMs: 300_000,
    });
    if (code !== 0)
      throw new OperationalError(
        `the machine of ${target} is still off: ${stderr}; run stonith_admin --unfence=${target}`,
      );
  }
}
