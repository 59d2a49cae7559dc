// The remedies of a pair for the conditions that it shares with a region, and for those about its roles. Pure.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { act, type Remedy } from '../../../status/judge/finding.ts';
import type { ManagerRemedies } from '../../../status/judge/servers/remedies.ts';
import { formatRoleCommand, type CommandTarget } from '../../rules/advised-commands.ts';
import type { CommandRemedy, RoleAdvice, SiteView } from './site-view.ts';

/** `note`: the reason, or what to do if the remedy fails. */
export type PairRemedy = Remedy & { readonly note?: string | undefined };

/** The reports, and the sites file if the advice is typed on the administrator's host. */
export type Audience = Readonly<{ views: readonly SiteView[]; file: string | undefined }>;

/** Without a sites file, a command is typed on the site whose role changes. */
function wordCommand(command: CommandRemedy, file: string | undefined, options = ''): Remedy {
  const { verb, host, before, losesCommits, ifLasting } = command;
  const text = formatRoleCommand(command, file) + options;
  return {
    kind: ifLasting === true ? 'act if lasting' : 'act',
    action: before === undefined ? text : `${before}: ${text}`,
    node: file === undefined ? host : undefined,
    ...(verb === 'rejoin' && { lossy: true }),
    ...(losesCommits === true && { lossy: true, successor: host }),
  };
}

/** A site that has not reported is taken for a single server. */
function findTarget({ views }: Audience, host: string): CommandTarget {
  const isRegion = views.some(({ here }) => here.region !== undefined && [here.host, here.region.name].includes(host));
  return { host, isRegion };
}

export const adviseSwitchover = (audience: Audience, host: string): Remedy =>
  wordCommand({ kind: 'command', verb: 'switchover', ...findTarget(audience, host) }, audience.file);

const adviseClone = (audience: Audience, host: string): Remedy =>
  wordCommand({ kind: 'command', verb: 'rejoin', ...findTarget(audience, host) }, audience.file, ' --clone');

export function buildPairRemedies(audience: Audience): ManagerRemedies {
  const restart = (node: string): Remedy => {
    const view = audience.views.find(({ here }) => here.host === node);
    if (view === undefined || view.here.region !== undefined) return act(`cfha restart ${node}`, node);
    // The other site would take a slow restart of the primary for its loss.
    if (view.here.server === 'primary') return adviseSwitchover(audience, view.there.host);
    return act(`systemctl restart ${quoted(view.evidence.unit ?? 'postgresql')}`, node);
  };
  const certificate = act('install a valid certificate and its CA on both sites, then select pg_reload_conf()');
  return {
    restart,
    clone: (node) => adviseClone(audience, node),
    switchToIntactCopy: (node) => ({ ...adviseSwitchover(audience, node), successor: node }),
    repairReplicationLogin: (node) =>
      act(
        `repair the replication login on ${node} (password, VALID UNTIL, pg_hba.conf). With a sites file: cfha sites bootstrap SITES.yaml`,
      ),
    renewCertificate: certificate,
    installCertificate: certificate,
  };
}

/** Words the advice of `host`. A tentative text speaks from the place of that host. */
export function wordRoleAdvice({ remedy, note, isTentative }: RoleAdvice, host: string, file?: string): PairRemedy {
  if (remedy.kind === 'command') return { ...wordCommand(remedy, file), note };
  if (isTentative === true && remedy.kind === 'act') return act(`on ${host}: ${remedy.action}`);
  return { ...remedy, note };
}

/**
 * While one site may serve, a silent other site needs only its power and its network. Its own status tells the rest.
 */
function adviseOnLostSite(views: readonly SiteView[]): PairRemedy | undefined {
  const view = views.find(
    (one) => one.evidence.isOtherSilent && (one.here.gate === 'open' || one.lease?.holder === one.there.host),
  );
  if (view === undefined || views.some(({ here }) => here.site !== view.here.site)) return undefined;
  const { host } = view.there;
  const remedy = act(`power ${host} on if it is off, or repair the network to it; then read the status on ${host}`);
  // A host that does not serve also says what it waits for.
  const own = view.evidence.admits === 'here' ? undefined : view.evidence.advice?.remedy;
  return own?.kind === 'act' ? { ...remedy, note: `On ${view.here.host}: ${own.action}` } : remedy;
}

/**
 * Returns the best of the hosts' advice on the roles: a wait, a remedy without loss, any remedy, or else a tentative
 * one, of a standby if possible.
 */
export function selectRoleRemedy({ views, file }: Audience): PairRemedy | undefined {
  const certain: PairRemedy[] = [];
  const tentative: PairRemedy[] = [];
  let ofStandby: PairRemedy | undefined;
  for (const { here, evidence } of views) {
    if (evidence.advice === undefined) continue;
    const remedy = wordRoleAdvice(evidence.advice, here.host, file);
    if (evidence.advice.isTentative !== true) certain.push(remedy);
    else if (here.server === 'standby') ofStandby ??= remedy;
    else tentative.push(remedy);
  }
  return (
    certain.find(({ kind }) => kind === 'wait') ??
    certain.find((one) => !('lossy' in one)) ??
    certain[0] ??
    adviseOnLostSite(views) ??
    ofStandby ??
    tentative[0]
  );
}
