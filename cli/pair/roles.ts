// cfha switchover, failover, confirm-off and rejoin for a pair. Each runs its command of `cfha sites` on the site whose
// role changes.
import type { ChangeOptions } from '../../lib/command/change.ts';
import { createReporter, printPlan } from '../../lib/command/plan.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { listPairServers, type DescribedPair } from '../../sites/remote/described-pair.ts';
import { isServingHost } from '../../sites/remote/host-choice.ts';
import type { PairStatus } from '../../sites/rules/pair-status.ts';
import type { SiteReport } from '../../sites/status/pair-report.ts';
import { describeSilentSites, relayToSite, reportUnreached } from './relay.ts';

/** `name`: the site or host; by default the standby. `words`: the arguments of `cfha sites`. */
type RoleRequest = ChangeOptions &
  Readonly<{
    name: string | undefined;
    words: readonly ['switchover' | 'failover' | 'confirm-off' | 'rejoin', ...string[]];
  }>;

export async function changeSiteRole(pair: DescribedPair, request: RoleRequest, output: Output): Promise<number> {
  const { name, words, json, plan } = request;
  const flags = (['plan', 'yes', 'json'] as const).filter((flag) => request[flag]).map((flag) => `--${flag}`);
  const loss = request.acceptLoss === true ? ['--accept-loss'] : [];
  const settle = ({ here }: PairStatus, reports: readonly SiteReport[]): number | undefined => {
    if (words[0] === 'rejoin' || !isServingHost(here)) return undefined;
    if (name === undefined)
      return reports.some((one) => 'silent' in one)
        ? reportUnreached(pair, describeSilentSites(reports), output)
        : undefined;
    printPlan({ nothing: `${name} is the primary already` }, json, output);
    return 0;
  };
  const role = name === undefined ? 'standby' : 'primary';
  const code = await relayToSite(pair, { name, role, args: ['sites', ...words, ...flags, ...loss], settle }, output);
  if (json && !plan && code < 2) reportEnd(words[0], code, output);
  return code;
}

/** `lost`: a site, or one of its nodes. The other site takes over. */
export function confirmSiteOff(
  pair: DescribedPair,
  { lost, acceptLoss, ...options }: ChangeOptions & Readonly<{ lost: string; acceptLoss: boolean }>,
  output: Output,
): Promise<number> {
  const isFirstLost = listPairServers(pair, lost).some(({ site }) => site === 'first');
  const [off, other] = isFirstLost ? [pair.first, pair.second] : [pair.second, pair.first];
  const words = ['confirm-off', off.host, ...(acceptLoss ? ['--accept-loss'] : [])] as const;
  return changeSiteRole(pair, { ...options, name: other.host, words }, output);
}

/** The commands of `cfha sites` log their progress to standard error, and have no last event. */
function reportEnd(command: string, code: number, output: Output): void {
  const says = `the ${command} ${code === 0 ? 'is done' : 'has not finished'}`;
  createReporter(true, output)('end', { code, says: [says] }, says);
}
