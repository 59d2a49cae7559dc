// `site_login: create`: each site gets an ssh key, and accepts the other site's key from that site's address. A
// switchover needs this login. The key has a forced command, so it gives no shell (sites/login/answer.ts).
import { executablePath } from '../../region/inventory/paths.ts';
import type { Command, Goal } from '../../bootstrap/engine/goal.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { findOtherSite, siteNames, type SiteName } from '../config/site-name.ts';
import type { PairContext } from './context.ts';
import { getMember, type PairFacts } from './facts.ts';
import { authorizeSiteKeyCall, createSiteKeyCall } from './login-key.ts';
import { siteKeyPath } from './paths.ts';

/**
 * Returns the options of authorized_keys that leave a key only `cfha sites answer`. sudo would drop the variable, so it
 * is an argument.
 */
function formatRestriction(user: string): string {
  const program = user === 'root' ? executablePath : `sudo -n ${executablePath}`;
  // shellcheck disable=all -- options of authorized_keys
  return `restrict,command="${program} sites answer --call=\\"\${SSH_ORIGINAL_COMMAND:-shell}\\""`;
}

export function buildSiteLoginGoals({ keys }: PairContext): Goal<PairFacts>[] {
  if (keys.site_login !== 'create') return [];
  const restriction = formatRestriction(keys.ssh.user);
  // shellcheck disable=all -- options of authorized_keys
  const listLacks = (facts: PairFacts, site: SiteName): string[] => {
    const { host } = keys[site];
    const { loginKey = '' } = getMember(facts, host);
    const lines = getMember(facts, keys[findOtherSite(site)].host).authorizedKeys;
    if (loginKey === '' || !lines.some((line) => line.includes(` ${loginKey} `)))
      return [`${host}: the other site does not accept its ssh key`];
    return lines.every((line) => line.startsWith(`${restriction},`))
      ? []
      : [`${host}: its ssh key is not restricted to the calls between the sites`];
  };
  const listCommands = (site: SiteName): Command[] => {
    const { host, address } = keys[site];
    // shellcheck disable=all -- options of authorized_keys
    const options = `${restriction},from="${address}"`;
    const authorize = (publicKey: string) => buildGoalCall(authorizeSiteKeyCall, { options, publicKey }, keys.ssh.user);
    return [
      { on: host, summary: `create ${siteKeyPath}`, ...buildGoalCall(createSiteKeyCall, {}) },
      {
        on: keys[findOtherSite(site)].host,
        summary: `let ${host} log in as ${keys.ssh.user}`,
        run: authorize('').run,
        inputFrom: { on: host, run: ['cat', `${siteKeyPath}.pub`], toInput: ({ stdout }) => authorize(stdout).input },
      },
    ];
  };
  return [
    {
      id: 'pair/login',
      title: 'each site accepts the ssh key of the other site',
      lacks: (facts) => siteNames.flatMap((site) => listLacks(facts, site)),
      commands: (facts) => siteNames.filter((site) => listLacks(facts, site).length > 0).flatMap(listCommands),
    },
  ];
}
