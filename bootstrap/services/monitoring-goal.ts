// The goal that each node runs the health endpoint, and cfha-status.service, which records the status history and sends
// events. The goal exists only with `monitoring` in the region file.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { installEndpointArgv, listMonitoringUnits } from './monitoring.ts';
import type { HostFacts } from '../look/facts.ts';
import type { Goal } from '../engine/goal.ts';
import { listUnitProblems, listFileProblems, requireOnEachNode, writeFileCommand } from '../hosts/goals.ts';

export function buildMonitoringRunningGoals(context: RegionContext): Goal[] {
  const [file] = context.monitoringFiles;
  if (file === undefined) return [];
  const units = listMonitoringUnits(context.spec);
  const listProblems = (host: HostFacts) => [...listFileProblems([file], host), ...listUnitProblems(units, host)];
  const goal: Goal = {
    id: 'nodes/monitoring',
    title: 'the health endpoint and cfha-status.service (history and events) run on all nodes',
    effects: ({ hosts }) =>
      Object.values(hosts).some((host) => getOwn(host.files, file.path) !== undefined && listProblems(host).length > 0)
        ? ['the endpoint restarts: a load balancer that checks it may close the connections to that node']
        : [],
    // The settings file is written last: if a run is interrupted earlier, the next run finds the file missing or
    // outdated and installs again.
    ...requireOnEachNode(context, listProblems, (_, on) => [
      { on, summary: `install ${units.join(' and ')}`, run: installEndpointArgv(context.spec) },
      writeFileCommand(on, file),
    ]),
  };
  return [goal];
}
