// The goal that each node runs the health endpoint, and cfha-status.service, which records the status history and sends events. The goal
// exists only with `monitoring` in the region file.
import { getOwn } from '../../../lib/own-property.ts';
import type { RegionContext } from '../../context.ts';
import { installEndpointArgv, monitoringUnits } from '../../files/monitoring.ts';
import { getHostFacts, type HostFacts } from '../../look/facts.ts';
import type { Goal } from '../goal.ts';
import { isFileUpToDate, listProblemsOnNodes, listNodeNames, writeFileCommand } from './nodes.ts';

export function buildMonitoringRunningGoals(context: RegionContext): Goal[] {
  const [file] = context.monitoringFiles;
  if (file === undefined) return [];
  const all = listNodeNames(context);
  const listMissing = (host: HostFacts): readonly string[] => [
    ...(isFileUpToDate(file, host) ? [] : [`${file.path} is missing or differs`]),
    ...monitoringUnits
      .filter((unit) => getOwn(host.units, unit)?.active !== true || getOwn(host.units, unit)?.enabled !== true)
      .map((unit) => `${unit} does not run or is not enabled`),
  ];
  const goal: Goal = {
    id: 'nodes/monitoring',
    title: 'the health endpoint and cfha-status.service (history and events) run on all nodes',
    lacks: (facts) => listProblemsOnNodes(all, facts, listMissing),
    effects: () => ['the endpoint restarts: a load balancer that checks it may close the connections to that node'],
    // The settings file is written last: if a run is interrupted earlier, the next run finds the file missing or outdated and installs
    // again.
    commands: (facts) =>
      all
        .filter((name) => listMissing(getHostFacts(facts, name)).length > 0)
        .flatMap((on) => [
          { on, summary: `install ${monitoringUnits.join(' and ')}`, run: installEndpointArgv(context.spec) },
          writeFileCommand(on, file),
        ]),
  };
  return [goal];
}
