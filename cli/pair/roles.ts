// cfha switchover, failover, confirm-off and rejoin for a pair. Each runs on the site whose role changes.
import type { ChangeOptions } from '../../lib/command/change.ts';
import { createReporter, printPlan } from '../../lib/command/plan.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import type { SiteSwitchoverOptions } from '../../sites/commands/switchover.ts';
import { findOwnHost } from '../../sites/config/site.ts';
import { findOwnPairSite, listPairServers, type DescribedPair } from '../../sites/remote/described-pair.ts';
import { isServing } from '../../sites/status/judge/pair.ts';
import type { SiteReport, SiteView } from '../../sites/status/judge/site-view.ts';
import type { CommandContext } from '../context.ts';
import { describeSilentSites, relayToSite, reportUnreached } from './relay.ts';
import { refusesSiteVersion } from './site-version.ts';

type RoleVerb =
  | (Readonly<{ verb: 'switchover' }> & SiteSwitchoverOptions)
  | Readonly<{ verb: 'failover' }>
  | Readonly<{ verb: 'confirm-off'; offHost: string }>
  | Readonly<{ verb: 'rejoin'; clone: boolean }>;

type RoleOptions = ChangeOptions & Readonly<{ acceptLoss: boolean }>;

/** `name`: the site or host; by default the standby. */
type RoleRequest = RoleVerb & RoleOptions & Readonly<{ name: string | undefined }>;

export async function changeSiteRole(
  pair: DescribedPair,
  request: RoleRequest,
  context: CommandContext,
): Promise<number> {
  const { verb, name, json, plan } = request;
  const { output } = context;
  const ownSite = findOwnPairSite(pair);
  const settle = (chosen: SiteView, reports: readonly SiteReport[]): Promise<number> | number | undefined => {
    if (name === undefined && chosen.here.site === ownSite && !isServing(chosen)) return runHere(request, context);
    if (verb === 'rejoin' || !isServing(chosen)) return undefined;
    if (name !== undefined) {
      printPlan({ nothing: `${name} is the primary already` }, json, output);
      return 0;
    }
    const problem = describeSilentSites(reports);
    return problem === '' ? undefined : reportUnreached(pair, problem, output);
  };
  const role = name === undefined ? 'standby' : 'primary';
  const code = await (name !== undefined && namesThisHost(pair, name)
    ? runHere(request, context)
    : relayToSite(pair, { name, role, args: ['sites', ...listWords(request)], settle }, output));
  if (json && !plan && code < 2) reportEnd(verb, code, output);
  return code;
}

/** `lost`: a site, or one of its nodes. The other site takes over. */
export function confirmSiteOff(
  pair: DescribedPair,
  { lost, ...options }: RoleOptions & Readonly<{ lost: string }>,
  context: CommandContext,
): Promise<number> {
  const isFirstLost = listPairServers(pair, lost).some(({ site }) => site === 'first');
  const off = isFirstLost ? pair.first : pair.second;
  const other = isFirstLost ? pair.second : pair.first;
  return changeSiteRole(pair, { ...options, verb: 'confirm-off', offHost: off.host, name: other.host }, context);
}

/** A site needs no login to itself, and does not wait for the status of a site that may be lost. */
function namesThisHost(pair: DescribedPair, name: string): boolean {
  const site = findOwnPairSite(pair);
  if (site === undefined) return false;
  return isSameNode(name, pair[site].host) || isSameNode(name, findOwnHost({ spec: pair, site }).host);
}

async function runHere(request: RoleRequest, { terminal, output }: CommandContext): Promise<number> {
  if (await refusesSiteVersion(request, output)) return 2;
  const { failoverCommand, rejoinCommand, switchoverCommand } = await import('../../sites/role-commands.ts');
  const options = { ...request, config: undefined };
  if (options.verb === 'switchover') return switchoverCommand(options, terminal());
  if (options.verb === 'rejoin') return rejoinCommand(options, terminal());
  return failoverCommand(options, terminal());
}

/** Returns the call of cli/commands/sites/role-calls.ts. */
function listWords(request: RoleRequest): readonly string[] {
  const words: string[] = [request.verb];
  if (request.verb === 'confirm-off') words.push(request.offHost);
  if (request.verb === 'rejoin' && request.clone) words.push('--clone');
  if (request.verb === 'switchover') {
    const { waitForTransactions: seconds, force } = request;
    if (seconds !== undefined) words.push(`--wait-for-transactions=${seconds}s`);
    if (force === true) words.push('--force');
  }
  if (request.acceptLoss) words.push('--accept-loss');
  return [...words, ...(['plan', 'yes', 'json'] as const).filter((flag) => request[flag]).map((flag) => `--${flag}`)];
}

/** A site logs its progress to standard error, and has no last event. */
function reportEnd(command: string, code: number, output: Output): void {
  const says = `the ${command} ${code === 0 ? 'is done' : 'has not finished'}`;
  createReporter(true, output)('end', { code, says: [says] }, says);
}
