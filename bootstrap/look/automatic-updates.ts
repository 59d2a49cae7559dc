// Finds programs that restart or update the cluster's services by themselves: needrestart, unattended-upgrades and
// dnf-automatic.
import type { ScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { AutomaticUpdates } from '../../node/facts/automatic-updates.ts';

export type { AutomaticUpdates };

export const automaticUpdatesScript = `if command -v needrestart >/dev/null; then
  echo "needrestart $(timeout 10 perl -e 'our %nrconf = (restart => "i", override_rc => {}); do "/etc/needrestart/needrestart.conf";
    my @left = grep { my $unit = $_; !grep { $unit =~ $_ && !$nrconf{override_rc}{$_} } keys %{$nrconf{override_rc}} } @ARGV;
    print join " ", $nrconf{restart} // "i", @left' corosync.service pacemaker.service pcsd.service 2>/dev/null)"
fi
# The value is an interval: days, or "always". 0 disables the updates.
if command -v unattended-upgrade >/dev/null && timeout 10 apt-config shell v APT::Periodic::Unattended-Upgrade 2>/dev/null | grep -q "='[1-9a]"; then
  echo "upgrades apt $(timeout 10 apt-config dump Unattended-Upgrade::Package-Blacklist 2>/dev/null | sed -n 's/^Unattended-Upgrade::Package-Blacklist:: "\\(.*\\)";$/\\1/p' | tr '\\n' ' ')"
fi
if systemctl -q is-enabled dnf-automatic-install.timer 2>/dev/null || { systemctl -q is-enabled dnf-automatic.timer 2>/dev/null && grep -Eqi '^[[:space:]]*apply_updates[[:space:]]*=[[:space:]]*(yes|true|1|on)' /etc/dnf/automatic.conf; }; then
  echo "upgrades dnf $(sed -n 's/^[[:space:]]*exclude\\(pkgs\\)\\{0,1\\}[[:space:]]*=//p' /etc/dnf/dnf.conf | tr ',\\n' '  ')"
fi
`;

export function parseAutomaticUpdates(answer: ScriptOutput): AutomaticUpdates {
  const [mode, ...units] = answer.one('needrestart')?.match(/\S+/g) ?? [];
  const [by, ...except] = answer.one('upgrades')?.match(/\S+/g) ?? [];
  return {
    needrestart: mode === undefined ? undefined : { mode, units },
    upgrades: by === undefined ? undefined : { by, except },
  };
}

/**
 * Returns a description of the problem if needrestart would restart systemd units of the cluster after an update. In
 * mode `l` needrestart only lists the units.
 */
export function listAutomaticRestarts({ needrestart }: AutomaticUpdates): string[] {
  if (needrestart === undefined || needrestart.mode === 'l' || needrestart.units.length === 0) return [];
  return [`needrestart restarts ${needrestart.units.join(', ')} (mode ${needrestart.mode})`];
}

/**
 * Returns a description of the problem if automatic updates include packages whose installation restarts the cluster or
 * PostgreSQL. `server`: the name of the PostgreSQL server's package.
 */
export function listAutomaticInstallations({ upgrades }: AutomaticUpdates, server: string | undefined): string[] {
  if (upgrades === undefined) return [];
  const packages = ['corosync', 'pacemaker', ...(server === undefined ? [] : [server])];
  const included = packages.filter((name) => !isExcludedFromUpdates(name, upgrades.by, upgrades.except));
  const program = upgrades.by === 'dnf' ? 'dnf-automatic' : 'unattended-upgrades';
  return included.length === 0 ? [] : [`${program} installs updates of ${included.join(', ')}`];
}

/**
 * True if automatic updates exclude the package. apt's exclusions are regular expressions for the start of a name;
 * dnf's are patterns with `*`.
 */
function isExcludedFromUpdates(name: string, by: string, except: readonly string[]): boolean {
  return except.some((one) => {
    try {
      return by === 'apt'
        ? new RegExp(`^(?:${one})`).test(name)
        : new RegExp(`^${one.replaceAll('*', '.*')}$`).test(name);
    } catch {
      return false;
    }
  });
}
