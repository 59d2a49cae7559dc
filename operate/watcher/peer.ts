// Fences the primary's node without priority-fencing-delay if its machine is off. The delay only decides between two nodes that can both
// fence, and a machine without power cannot. Pacemaker's own request joins this one. docs/decisions/0029.
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { followLines } from '../../lib/host/processes/long-running.ts';
import { readCorosyncConf } from '../../lib/pacemaker/corosync-conf.ts';
import { fenceHistoryArgv, readFenceHistory } from '../../lib/pacemaker/fence-history.ts';
import { watcherName } from '../../meta/watcher.ts';
import { queryPower } from '../recorder/fence-proof.ts';
import { hasRecentFencing, listProvingQueries } from './power-proof.ts';
import type { WatcherContext } from './region.ts';
import { findDelayedTarget, readLinkChange } from './rules.ts';

/** If Pacemaker was quicker, the node boots already. A fencing of this age therefore counts as this one. */
const toleranceSeconds = 10;
/** The pause after a device has not answered. Frequent logins with a wrong password would lock its account. */
const retryMs = 600_000;

/** Follows Corosync's log, which reports a silent node at half of the token timeout. A line only causes a query of the fence devices. */
export async function watchPeer(context: WatcherContext): Promise<void> {
  // Without --merge, journalctl selects by the id of the boot, which differs inside the sandbox of a container.
  const argv = ['journalctl', '--follow', '--merge', '--lines=0', '--output=cat', '--unit=corosync.service'] as const;
  let last: ReturnType<typeof readLinkChange>;
  let dueMs = 0;
  for await (const line of followLines(argv, context.signal)) {
    const change = readLinkChange(line);
    last = change ?? last;
    if (change !== 'lost' || monotonicMs() < dueMs) continue;
    dueMs = Infinity;
    void fenceIfOff(context, () => last === 'lost')
      .catch((error: unknown) => context.log(`the power of the other node is unknown: ${String(error)}`))
      .then((hasAnswered) => (dueMs = hasAnswered === true ? 0 : monotonicMs() + retryMs));
  }
}

/** Corosync also logs the line when it starts, before Pacemaker answers. */
function ignoreSilentCluster(error: unknown): undefined {
  if (!(error instanceof OperationalError)) throw error;
  return undefined;
}

/** Returns false if a device has not answered. */
async function fenceIfOff(context: WatcherContext, isStillLost: () => boolean): Promise<boolean> {
  const { exec, log, readRegion } = context;
  const region = await readRegion().catch(ignoreSilentCluster);
  const target = region && findDelayedTarget(region);
  if (region === undefined || target === undefined) return true;
  const queries = listProvingQueries(region.cib, target);
  if (queries.length === 0) return true;
  const [history, ...powers] = await Promise.all([
    exec({ argv: fenceHistoryArgv, timeoutMs: 10_000 }),
    ...queries.map((query) => queryPower(query, exec, readQuerySeconds())),
  ]);
  const isUnfenced = history.code === 0 && !hasRecentFencing(readFenceHistory(history), target, timeOfDayMs());
  if ([isUnfenced, isStillLost(), ...powers.map(({ power }) => power === 'off')].every(Boolean))
    await requestFencing(target, context);
  else
    log(
      `${target} was silent, and is left to Pacemaker: ${powers.map(({ power, problem }) => problem ?? `its machine is ${String(power)}`).join('; ')}`,
    );
  return powers.every(({ power }) => power !== undefined);
}

/** A later answer saves nothing, and some devices permit only one session, which a real fencing needs by then. */
function readQuerySeconds(): number {
  const { token = 0 } = readCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '');
  return Math.ceil(Math.max(token, 3000) / 1000);
}

async function requestFencing(target: string, { exec, log }: WatcherContext): Promise<void> {
  log(`${target} is silent and its machine is off; fencing it without a delay`);
  const { code, stderr } = await exec({
    argv: ['stonith_admin', `--reboot=${target}`, `--tolerance=${toleranceSeconds}`, `--tag=${watcherName}`],
    timeoutMs: 300_000,
  });
  if (code !== 0) log(`the fencing of ${target} has failed, and Pacemaker repeats it: ${stderr}`);
}
