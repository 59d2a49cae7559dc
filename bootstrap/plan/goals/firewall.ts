// The goal that each node's firewall admits only the region's clients and nodes. The goal applies only with `firewall` in the region file.
import type { RegionContext } from '../../context.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import type { Goal } from '../goal.ts';
import { firewallUnit } from '../../inventory/paths.ts';
import { isFileUpToDate, listProblemsOnNodes, listNodeNames, writeFileCommand } from './nodes.ts';

export function buildFirewallConfiguredGoal(context: RegionContext): Goal {
  const { firewallFiles, spec } = context;
  const all = listNodeNames(context);
  const missing = (host: HostFacts) => firewallFiles.filter((file) => !isFileUpToDate(file, host));
  const lacking = (host: HostFacts): string[] => {
    if (firewallFiles.length === 0) return [];
    const unit = host.units[firewallUnit];
    return [
      ...missing(host).map((file) => `${file.path} is missing or differs`),
      ...(unit?.active === true && unit.enabled ? [] : [`${firewallUnit} is not active and enabled`]),
      ...(host.firewall ? [] : ['the firewall rules of cfha are not active']),
    ];
  };
  const open = (facts: Facts) => all.filter((name) => lacking(getHostFacts(facts, name)).length > 0);
  return {
    id: 'nodes/firewall',
    title: `the firewall opens the cluster and PostgreSQL ports only to the allowed addresses (${spec.firewall?.program ?? 'not configured'})`,
    lacks: (facts) => listProblemsOnNodes(all, facts, lacking),
    commands: (facts) =>
      open(facts).flatMap((name) => [
        ...missing(getHostFacts(facts, name)).map((file) => writeFileCommand(name, file)),
        { on: name, summary: 'reload systemd', run: ['systemctl', 'daemon-reload'] as const },
        { on: name, summary: 'enable the firewall rules at boot', run: ['systemctl', 'enable', firewallUnit] as const },
        {
          on: name,
          summary: 'activate the firewall rules',
          run: ['systemctl', 'reload-or-restart', firewallUnit] as const,
        },
      ]),
  };
}
