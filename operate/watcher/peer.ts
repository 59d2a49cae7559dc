// Fences the primary's node without priority-fencing-delay if that node is powered off. That delay only decides which node wins when two
// nodes try to fence each other. A node without power cannot fence, so the delay is needless. Pacemaker merges its own fencing request with
// the watcher's request. See docs/decisions/0029.
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { followLines } from '../../lib/host/processes/long-running.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync-conf.ts';
import { fenceHistoryArgv, parseFenceHistory } from '../../lib/pacemaker/fence-history.ts';
import { watcherDirectory, watcherName } from '../../meta/watcher.ts';
import { queryPower } from '../fencing/power-query.ts';
import { hasRecentFencing, listPowerOffProofQueries } from './power-proof.ts';
import type { WatcherContext } from './region.ts';
import { findFenceablePrimary, parseLinkChange } from './rules.ts';

/**
 * The value of `stonith_admin --tolerance`. If Pacemaker has fenced the node within this time, stonith_admin does not fence it again,
 * because the node is booting already.
 */
const toleranceSeconds = 10;
/**
 * After a fence device has not answered, the watcher sends no power query for this time. Frequent logins with a wrong password would lock
 * the account on the device.
 */
const retryMs = 600_000;

/**
 * Follows Corosync's log, and fences the other node if it is the primary, unreachable and powered off. Corosync logs an unreachable node
 * after half of the token timeout. Such a line is no proof of a failure: it only makes the watcher query the node's power state.
 */
export async function watchPeer(context: WatcherContext): Promise<void> {
  // Without --merge, journalctl shows only lines with the current boot ID. In a container, the watcher's systemd sandbox has another boot
  // ID than Corosync, so no line would appear.
  const argv = ['journalctl', '--follow', '--merge', '--lines=0', '--output=cat', '--unit=corosync.service'] as const;
  let last: ReturnType<typeof parseLinkChange>;
  let dueMs = 0;
  for await (const line of followLines(argv, context.signal)) {
    const change = parseLinkChange(line);
    last = change ?? last;
    if (change !== 'lost' || monotonicMs() < dueMs) continue;
    dueMs = Infinity;
    void fenceIfPoweredOff(context, () => last === 'lost')
      .catch((error: unknown) => context.log(`the power state of the other node is unknown: ${String(error)}`))
      .then((hasAnswered) => (dueMs = hasAnswered === true ? 0 : monotonicMs() + retryMs));
  }
}

/** Ignores the error that the cluster does not answer. Corosync also logs a lost link when it starts, before Pacemaker answers. */
function ignoreUnavailableCluster(error: unknown): undefined {
  if (!(error instanceof OperationalError)) throw error;
  return undefined;
}

/** Fences the primary's node if its fence devices prove that it is off. Returns false if a fence device has not answered. */
async function fenceIfPoweredOff(context: WatcherContext, isStillLost: () => boolean): Promise<boolean> {
  const { exec, log, readRegion } = context;
  const region = await readRegion().catch(ignoreUnavailableCluster);
  const target = region && findFenceablePrimary(region);
  if (region === undefined || target === undefined) return true;
  const queries = listPowerOffProofQueries(region.cib, target);
  if (queries.length === 0) return true;
  const [history, ...powers] = await Promise.all([
    exec({ argv: fenceHistoryArgv, timeoutMs: 10_000 }),
    ...queries.map((query) =>
      queryPower(query, exec, { seconds: readQueryTimeoutSeconds(), directory: watcherDirectory }),
    ),
  ]);
  const isUnfenced = history.code === 0 && !hasRecentFencing(parseFenceHistory(history), target, timeOfDayMs());
  if ([isUnfenced, isStillLost(), ...powers.map(({ power }) => power === 'off')].every(Boolean))
    await requestFencing(target, context);
  else
    log(
      `${target} was unreachable; the watcher leaves the fencing to Pacemaker: ${powers.map(({ power, problem }) => problem ?? `its machine is ${String(power)}`).join('; ')}`,
    );
  return powers.every(({ power }) => power !== undefined);
}

/**
 * Returns the time limit of a power query: Corosync's token timeout, and at least 3 s. After the token timeout Pacemaker starts its own
 * fencing, so a later answer would not speed up the failover. Also, some devices permit only one session, which Pacemaker then needs.
 */
function readQueryTimeoutSeconds(): number {
  const { token = 0 } = parseCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '');
  return Math.ceil(Math.max(token, 3000) / 1000);
}

async function requestFencing(target: string, { exec, log }: WatcherContext): Promise<void> {
  log(`${target} is unreachable and its machine is off; fencing it without a delay`);
  const { code, stderr } = await exec({
    argv: ['stonith_admin', `--reboot=${target}`, `--tolerance=${toleranceSeconds}`, `--tag=${watcherName}`],
    timeoutMs: 300_000,
  });
  if (code !== 0) log(`the fencing of ${target} has failed, and Pacemaker repeats it: ${stderr}`);
}
