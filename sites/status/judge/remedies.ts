// The remedies of a pair for the conditions that it shares with a region, and for those about its roles. Pure.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { act, type Remedy } from '../../../status/judge/finding.ts';
import type { ManagerRemedies } from '../../../status/judge/servers/remedies.ts';
import type { SiteView } from './site-view.ts';

export function buildPairRemedies(views: readonly SiteView[]): ManagerRemedies {
  const restart = (node: string): Remedy => {
    const view = views.find(({ here }) => here.host === node);
    if (view === undefined || view.here.region !== undefined) return act(`cfha restart ${node}`, node);
    // The other site would take a slow restart of the primary for its loss.
    if (view.here.server === 'primary') return act('cfha sites switchover', view.there.host);
    return act(`systemctl restart ${quoted(view.evidence?.unit ?? 'postgresql')}`, node);
  };
  const certificate = act('install a valid certificate and its CA on both sites, then select pg_reload_conf()');
  return {
    restart,
    clone: (node) => act('cfha sites rejoin --clone', node),
    switchToIntactCopy: (node) => ({ kind: 'act', action: 'cfha sites switchover', node, successor: node }),
    repairReplicationLogin: (node) =>
      act(
        `repair the replication login on ${node} (password, VALID UNTIL, pg_hba.conf). With a sites file: cfha sites bootstrap SITES.yaml`,
      ),
    renewCertificate: certificate,
    installCertificate: certificate,
  };
}

/** The commands of a site, and their form with a sites file. Both arguments are quoted. */
const commandsWithFile: readonly (readonly [string, (file: string, node: string) => string])[] = [
  ['cfha sites failover', (file, node) => `cfha failover ${file} --to ${node}`],
  ['cfha sites failover --accept-loss', (file, node) => `cfha failover ${file} --to ${node} --accept-loss all`],
  ['cfha sites switchover', (file, node) => `cfha switchover ${file} --to ${node}`],
  ['cfha sites rejoin', (file, node) => `cfha rejoin ${file} ${node}`],
  ['cfha sites rejoin --clone', (file, node) => `cfha rejoin ${file} ${node} --clone`],
  ...['take', 'check', 'prove'].map(
    (verb) => [`cfha backup ${verb}`, (file: string) => `cfha backup ${verb} ${file}`] as const,
  ),
];

/**
 * Words a remedy for the administrator's host. An action ends with its command. One that needs a login on its node
 * stays as it is.
 */
export function addressToPair(remedy: Remedy, file: string): Remedy {
  if (remedy.kind === 'wait') return remedy;
  const { action, node = '' } = remedy;
  const [command, format] = commandsWithFile.find(([one]) => action.endsWith(one)) ?? [];
  if (command === undefined || format === undefined || (node === '' && command.startsWith('cfha sites'))) return remedy;
  return { ...remedy, action: action.slice(0, -command.length) + format(quoted(file), quoted(node)), node: undefined };
}

/**
 * While one site may serve, a silent other site needs only its power and its network. Its own status tells the rest.
 */
function adviseOnLostSite(views: readonly SiteView[]): Remedy | undefined {
  const view = views.find(
    (one) => one.evidence?.isOtherSilent === true && (one.here.gate === 'open' || one.lease?.holder === one.there.host),
  );
  if (view === undefined || views.some(({ here }) => here.site !== view.here.site)) return undefined;
  const { host } = view.there;
  return act(`power ${host} on if it is off, or repair the network to it; then read the status on ${host}`);
}

/**
 * Returns the best of the hosts' advice on the roles: a wait, a command without loss, any command, or else a standby's
 * sentence.
 */
export function selectRoleRemedy(views: readonly SiteView[]): Remedy | undefined {
  const remedies = views.flatMap(({ evidence }) => evidence?.next?.remedy ?? []);
  const sentences = views
    .toSorted((a, b) => Number(b.here.server === 'standby') - Number(a.here.server === 'standby'))
    .flatMap(({ here, evidence, todo }) => {
      const sentence = evidence === undefined ? todo : (evidence.next?.sentence ?? 'nothing');
      return sentence === 'nothing' ? [] : act(`on ${here.host}: ${sentence}`);
    });
  return (
    remedies.find(({ kind }) => kind === 'wait') ??
    remedies.find((one) => !('lossy' in one)) ??
    remedies[0] ??
    adviseOnLostSite(views) ??
    sentences[0]
  );
}
