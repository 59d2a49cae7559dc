// Tests what a takeover needs besides the server: the watch, nft and the voters.
import { monotonicMs } from '../../../lib/host/clock.ts';
import { exists } from '../../../lib/host/files/disk.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { buildGateRuleset, buildOpenGateInput, nftArgv } from '../../../lib/host/network/nftables.ts';
import { findProcess, readProcessState } from '../../../lib/host/processes/processes.ts';
import { findOwnHost, type Site } from '../../config/site.ts';
import { buildGateRules } from '../../gate/clients.ts';
import { calculateLeaseMs } from '../../lease/majority.ts';
import { canVoterRecord } from '../../lease/record-test.ts';
import { deriveVoterKey } from '../../lease/voter-keys.ts';
import { isAutomaticRejoinRunning, readRepairAttempt } from '../../repair/repairs.ts';
import type { Facts } from '../../rules/facts.ts';
import { cronFile, watchUnitName } from '../../rules/host-files.ts';
import { readEvidence } from '../../site/saved-evidence.ts';
import type { WatchWork } from '../judge/roles/advice.ts';
import type { SiteTests, SiteView } from '../judge/site-view.ts';

/** A look may wait for each of its timeouts. */
const longestLookMs = 20_000;

export async function readWatchState({
  exec,
  spec,
}: Site): Promise<{ watch: SiteView['watch']; isWatchStalled: boolean }> {
  if (exists(cronFile)) return { watch: 'cron', isWatchStalled: false };
  const { stdout } = await exec({
    argv: ['systemctl', 'show', '--property=ActiveState,MainPID', watchUnitName],
    timeoutMs: 5000,
  });
  // systemd reports a service that fails at each start as `activating` most of the time.
  if (!/^ActiveState=active$/m.test(stdout)) return { watch: 'stopped', isWatchStalled: false };
  const main = findProcess(Number(/^MainPID=(\d+)/m.exec(stdout)?.[1]));
  const isOverdue = monotonicMs() - readEvidence().at.monotonicMs > spec.failover.interval * 1000 + longestLookMs;
  return { watch: 'runs', isWatchStalled: isOverdue || (main !== undefined && readProcessState(main) === 'T') };
}

/** A rejoin holds the site's lock, and so stalls the watch. Any other stalled watch repairs nothing. */
export async function readWatchWork(site: Site, facts: Facts, isStalled: boolean): Promise<WatchWork | undefined> {
  const attempt = readRepairAttempt();
  const isRejoining = attempt?.repair === 'rejoin' && !facts.streams && (await isAutomaticRejoinRunning(site));
  return isStalled && !isRejoining ? undefined : { attempt, isRejoining };
}

/**
 * The kernel checks a new table with an opening, and applies nothing. An open gate has passed that test. Returns why it
 * fails.
 */
export async function testGateOpening(site: Site, { gate }: Facts): Promise<string | undefined> {
  if (gate !== 'closed') return undefined;
  const input = buildGateRuleset(buildGateRules(site)) + buildOpenGateInput(1, 1000);
  const { code, stderr, failure } = await site.exec({ argv: nftArgv(input, '--check'), timeoutMs: 5000 });
  return code === 0 ? undefined : cleanLine(failure ?? stderr.trim(), 200);
}

/** Tests this host's voter and the witnesses, as far as they have answered the look. */
export async function testVoters(site: Site, { reports }: Facts): Promise<SiteTests['voters']> {
  const { witnesses, failover } = site.spec;
  if (witnesses === undefined || reports === undefined) return undefined;
  const hosts = [findOwnHost(site).address, ...witnesses.hosts].filter(
    (_, n) => [reports.own, ...reports.witnesses][n],
  );
  const results = await Promise.all(
    hosts.map(async (host) => {
      const key = deriveVoterKey(site.secret ?? '', host);
      return (
        key &&
        canVoterRecord({ host, port: witnesses.port, key }, { site: site.site, leaseMs: calculateLeaseMs(failover) })
      );
    }),
  );
  return {
    failing: hosts.filter((_, n) => results[n] === false),
    untested: hosts.filter((_, n) => results[n] === undefined),
  };
}
