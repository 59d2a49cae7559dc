// The goals that each node's firewall admits only the region's clients and nodes, and that each node has its routes.
import type { RegionContext } from '../context.ts';
import {
  reloadSystemdCommand,
  listFileWrites,
  listFileProblems,
  requireOnEachNode,
  lackUnless,
} from '../engine/requirements.ts';
import { findClusterFacts, type HostFacts } from '../look/facts.ts';
import { testPorts } from '../preflight/measure/preflight-scripts.ts';
import { classifyFindings } from '../preflight/classified-findings.ts';
import { listPortFindings } from '../preflight/findings/network.ts';
import type { Goal } from '../engine/goal.ts';
import { firewallUnit, routesUnit } from '../../region/inventory/paths.ts';
import { listRouteFiles } from './routes.ts';

/** Without `firewall` in the region file, the goal always holds. */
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

export function buildRoutesPresentGoal(context: RegionContext): Goal {
  const nodes = new Map(context.spec.nodes.filter(({ routes }) => routes.length > 0).map((node) => [node.name, node]));
  const listProblems = (host: HostFacts, name: string): string[] => {
    const node = nodes.get(name);
    const unit = host.units[routesUnit];
    if (node === undefined) return lackUnless(unit?.active !== true, `${routesUnit} is left over`);
    const has = (to: string, via: string) => (host.routes ?? []).some((route) => route.to === to && route.via === via);
    return [
      ...listFileProblems(listRouteFiles(node), host),
      ...lackUnless(unit?.active === true && unit.enabled, `${routesUnit} is not active and enabled`),
      ...node.routes.filter(({ to, via }) => !has(to, via)).map(({ to, via }) => `no route to ${to} via ${via}`),
    ];
  };
  const names = [...nodes.keys()].join(', ');
  return {
    id: 'nodes/routes',
    title: nodes.size === 0 ? 'cfha adds no routes' : `the routes of ${names} exist, now and at boot`,
    ...requireOnEachNode(context, listProblems, (host, on) => {
      const node = nodes.get(on);
      if (node === undefined)
        return [{ on, summary: 'stop adding the routes', run: ['systemctl', 'disable', '--now', routesUnit] }];
      return [
        ...listFileWrites(listRouteFiles(node), host, on),
        reloadSystemdCommand(on),
        { on, summary: 'enable the routes', run: ['systemctl', 'enable', routesUnit] },
        { on, summary: 'add the routes', run: ['systemctl', 'restart', routesUnit] },
      ];
    }),
  };
}
