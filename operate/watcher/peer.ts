// Fences the primary's node without priority-fencing-delay if its machine is off. The delay only decides between two nodes that can both
// fence, and a machine without power cannot. Pacemaker's own request joins this one. docs/decisions/0029.
import { UnreadableAnswer } from '../../lib/host/processes/exec.ts';
import { followLines } from '../../lib/host/processes/long-running.ts';
import { watcherName } from '../../meta/watcher.ts';
import { listPowerQueries, queryPower } from '../recorder/fence-proof.ts';
import type { WatcherContext } from './region.ts';
import { findDelayedTarget, readLinkChange } from './rules.ts';

/** If Pacemaker was quicker, the node boots already. A fencing of this age therefore counts as this one. */
const toleranceSeconds = 10;

/** Follows Corosync's log, which reports a silent node at half of the token timeout. A line only causes a query of the fence devices. */
export async function watchPeer(context: WatcherContext): Promise<void> {
  // Without --merge, journalctl selects by the id of the boot, which differs inside the sandbox of a container.
  const argv = ['journalctl', '--follow', '--merge', '--lines=0', '--output=cat', '--unit=corosync.service'] as const;
  let last: ReturnType<typeof readLinkChange>;
  let running: Promise<void> | undefined;
  for await (const line of followLines(argv, context.signal)) {
    const change = readLinkChange(line);
    last = change ?? last;
    if (change !== 'lost') continue;
    running ??= fenceIfOff(context, () => last === 'lost')
      .catch((error: unknown) => context.log(`the power of the other node is unknown: ${String(error)}`))
      .finally(() => (running = undefined));
  }
}

/** Corosync also logs the line when it starts, before Pacemaker answers. */
function ignoreSilentCluster(error: unknown): undefined {
  if (!(error instanceof UnreadableAnswer)) throw error;
  return undefined;
}

async function fenceIfOff({ exec, log, readRegion }: WatcherContext, isStillLost: () => boolean): Promise<void> {
  const region = await readRegion().catch(ignoreSilentCluster);
  const target = region && findDelayedTarget(region);
  if (region === undefined || target === undefined) return;
  const queries = listPowerQueries(region.cib, [target]);
  if (queries.length === 0) return;
  const powers = await Promise.all(queries.map((query) => queryPower(query, exec)));
  if (!powers.every(({ power }) => power === 'off') || !isStillLost())
    return log(`${target} was silent, but is not reported as off; a fencing would wait for its delay`);
  log(`${target} is silent and its machine is off; fencing it without a delay`);
  const { code, stderr } = await exec({
    argv: ['stonith_admin', `--reboot=${target}`, `--tolerance=${toleranceSeconds}`, `--tag=${watcherName}`],
    timeoutMs: 300_000,
  });
  if (code !== 0) log(`the fencing of ${target} has failed, and Pacemaker repeats it: ${stderr}`);
}
