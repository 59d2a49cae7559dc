// Judges whether automatic updates (node/facts/automatic-updates.ts) endanger the cluster's services. Pure.
import type { AutomaticUpdates } from '../../node/facts/automatic-updates.ts';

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
