// `site_login: create`: each site gets an ssh key, and accepts the other site's key from that site's address. A switchover needs this login.
import type { Command, Goal } from '../../bootstrap/plan/goal.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { findOtherSite, siteNames, type SiteName } from '../config/site-name.ts';
import type { PairContext } from './context.ts';
import { getMember, type PairFacts } from './facts.ts';
import { siteKeyPath } from './paths.ts';

/** The comment by which cfha recognises its line in authorized_keys. */
const keyComment = 'cfha-site-login';
const findHomeCommand = 'getent passwd "$login" | cut -d : -f 6';

/** Prints the site's public key, and the sites' keys in the authorized_keys file of the user `$login`. */
export const loginFactsScript = `[ ! -e ${siteKeyPath} ] || echo "login $(cut -s -d ' ' -f 2 ${siteKeyPath}.pub 2>/dev/null)"
as_user "$login" timeout 20 sed -n 's/.* ssh-ed25519 \\([^ ]*\\) ${keyComment}$/authorized \\1/p' "$(${findHomeCommand})/.ssh/authorized_keys" 2>/dev/null
`;

const createKeyProgram = `make_directory "\${1%/*}" root 0755
[ -e "$1" ] || ssh-keygen -q -t ed25519 -N '' -f "$1" </dev/null
ssh-keygen -y -f "$1" >"$1.pub"`;

// Runs as the user who logs in. The other lines of authorized_keys stay.
const authorizeProgram = `umask 077
file=$1/.ssh/authorized_keys
mkdir -p -- "$1/.ssh"
: >>"$file"
read -r type key _
printf '%s %s\\n' "$type" "$key" | grep -Eqx 'ssh-ed25519 [A-Za-z0-9+/=]+' || { echo 'the other site has sent no valid key' >&2; exit 1; }
{ awk '$NF != "${keyComment}"' "$file"; printf 'restrict,from="%s" ssh-ed25519 %s ${keyComment}\\n' "$2" "$key"; } >"$file.cfha-new"
sync -- "$file.cfha-new"
mv -f -- "$file.cfha-new" "$(readlink -f -- "$file")"`;

const asLoginUserProgram = `login=$1
feed_user "$login" sh -euc "$3" authorize "$(${findHomeCommand})" "$2"`;

export function buildSiteLoginGoals({ keys }: PairContext): Goal<PairFacts>[] {
  if (keys.site_login !== 'create') return [];
  const listLockedOut = (facts: PairFacts) =>
    siteNames.filter((site) => {
      const { loginKey = '' } = getMember(facts, keys[site].host);
      return loginKey === '' || !getMember(facts, keys[findOtherSite(site)].host).authorizedKeys.includes(loginKey);
    });
  const listCommands = (site: SiteName): Command[] => {
    const { host, address } = keys[site];
    return [
      { on: host, summary: `create ${siteKeyPath}`, run: rootScriptArgv(createKeyProgram, ['keygen', siteKeyPath]) },
      {
        on: keys[findOtherSite(site)].host,
        summary: `let ${host} log in as ${keys.ssh.user}`,
        run: rootScriptArgv(asLoginUserProgram, ['login', keys.ssh.user, address, authorizeProgram]),
        inputFrom: { on: host, run: ['cat', `${siteKeyPath}.pub`] },
      },
    ];
  };
  return [
    {
      id: 'pair/login',
      title: 'each site accepts the ssh key of the other site',
      lacks: (facts) =>
        listLockedOut(facts).map((site) => `${keys[site].host}: the other site does not accept its ssh key`),
      commands: (facts) => listLockedOut(facts).flatMap(listCommands),
    },
  ];
}
