// The goal that each node's firewall admits only the region's clients and nodes. The goal applies only with `firewall`
// in the region file.
import type { RegionContext } from '../context.ts';
import { findClusterFacts, type HostFacts } from '../look/facts.ts';
import { testPorts } from '../preflight/measure/preflight-scripts.ts';
import { classifyFindings } from '../preflight/classified-findings.ts';
import { listPortFindings } from '../preflight/findings/network.ts';
import type { Goal } from '../engine/goal.ts';
import { firewallUnit } from '../../region/inventory/paths.ts';
import { reloadSystemdCommand, listFileWrites, listFileProblems, requireOnEachNode } from '../hosts/goals.ts';

export function buildFirewallConfiguredGoal(context: RegionContext): Goal {
  const { firewallFiles, spec } = context;
  const lacking = (host: HostFacts): string[] => {
    if (firewallFiles.length === 0) return [];
    const unit = host.units[firewallUnit];
    return [
      ...listFileProblems(firewallFiles, host),
      ...(unit?.active === true && unit.enabled ? [] : [`${firewallUnit} is not active and enabled`]),
      ...(host.firewall ? [] : ['the firewall rules of cfha are not active']),
    ];
  };
  return {
    id: 'nodes/firewall',
    title: `the firewall opens the cluster and PostgreSQL ports only to the allowed addresses (${spec.firewall?.program ?? 'not configured'})`,
    ...requireOnEachNode(context, lacking, (host, on) => [
      ...listFileWrites(firewallFiles, host, on),
      reloadSystemdCommand(on),
      { on, summary: 'enable the firewall rules at boot', run: ['systemctl', 'enable', firewallUnit] },
      { on, summary: 'activate the firewall rules', run: ['systemctl', 'reload-or-restart', firewallUnit] },
    ]),
  };
}

/**
 * Another firewall, on a node or between the nodes, may close what these rules open. A running cluster is the proof of
 * its own ports.
 */
export function buildTestedFirewallGoal(context: RegionContext): Goal {
  const test: Goal['test'] = async (hosts, facts) => {
    if (findClusterFacts(facts) !== undefined) return undefined;
    const tried = Object.entries(await testPorts(context, hosts, context.spec.nodes));
    const findings = tried.flatMap(([host, results]) => listPortFindings(host, results));
    return classifyFindings(findings, context.spec.accept).blocking[0];
  };
  return { ...buildFirewallConfiguredGoal(context), test };
}
