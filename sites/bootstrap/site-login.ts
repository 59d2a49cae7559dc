// `site_login: create`: each site gets an ssh key, and accepts the other site's key from that site's address. A
// switchover needs this login. The key has a forced command, so it gives no shell (sites/login/answer.ts).
import { executablePath } from '../../region/inventory/paths.ts';
import type { Command, Goal } from '../../bootstrap/plan/goal.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { editFileFunctions } from '../../lib/host/system-files/foreign-file.ts';
import { findOtherSite, siteNames, type SiteName } from '../config/site-name.ts';
import type { PairContext } from './context.ts';
import { getMember, type PairFacts } from './facts.ts';
import { siteKeyComment, siteKeyPath } from './paths.ts';

const ownLinePattern = `[[:space:]]${siteKeyComment}[[:space:]]*$`;
const findHomeCommand = 'getent passwd "$login" | cut -d : -f 6';

// OpenSSH refuses Ed25519 in FIPS mode. A key of that type from an earlier version stays in use.
const createKeyProgram = `make_directory "\${1%/*}" root 0755
[ -e "$1" ] || ssh-keygen -q -t ecdsa -b 384 -N '' -f "$1" </dev/null
ssh-keygen -y -f "$1" >"$1.pub"`;

// Runs as the user who logs in. The other lines of authorized_keys stay. cfha's line comes first, because sshd takes
// the first line that fits. The word `restricted` makes the bootstrap of a version without the forced command replace
// the line.
const authorizeProgram = `${editFileFunctions}umask 077
file=$1/.ssh/authorized_keys
mkdir -p -- "$1/.ssh"
[ -e "$file" ] || : >>"$file"
read -r type key _
printf '%s %s\\n' "$type" "$key" | grep -Eqx '(ecdsa-sha2-nistp384|ssh-ed25519) [A-Za-z0-9+/=]+' || { echo 'the other site has sent no valid key' >&2; exit 1; }
put_key_first() { printf '%s %s %s restricted ${siteKeyComment}\\n' "$1" "$type" "$key"; sed '/${ownLinePattern}/d'; }
edit_file "$file" put_key_first "$2"`;

const asLoginUserProgram = `login=$1
feed_user "$login" sh -euc "$3" authorize "$(${findHomeCommand})" "$2"`;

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
    return [
      { on: host, summary: `create ${siteKeyPath}`, run: rootScriptArgv(createKeyProgram, ['keygen', siteKeyPath]) },
      {
        on: keys[findOtherSite(site)].host,
        summary: `let ${host} log in as ${keys.ssh.user}`,
        run: rootScriptArgv(asLoginUserProgram, ['login', keys.ssh.user, options, authorizeProgram]),
        inputFrom: { on: host, run: ['cat', `${siteKeyPath}.pub`] },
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
