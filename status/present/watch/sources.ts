// Where `cfha status --watch` reads the status of a region: on this node, or from another host.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import type { RemoteRegion } from '../remote/remote-status.ts';
import type { StatusSource } from './command.ts';
import { parseStatusJson } from '../../report/status-object.ts';
import { readRegionState } from '../../read.ts';

export function createLocalSource(resource: string | undefined, exec = createSpawnExec()): StatusSource {
  const read = async () => {
    try {
      return { report: (await readRegionState(resource, exec, 'all nodes')).status };
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      return { problem: error.message };
    }
  };
  return { name: '', read };
}

export function createRemoteSource(region: RemoteRegion): StatusSource {
  const read = async () => {
    const answer = await region.query(true);
    if ('problem' in answer) return answer;
    const report = parseStatusJson(answer.stdout);
    return report === undefined ? { problem: 'cfha status printed no report' } : { report };
  };
  return { name: region.name, read };
}
