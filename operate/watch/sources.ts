// Where `cfha status --watch` reads the status of a region: on this node, or from another host.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { readRegion } from '../cib-query.ts';
import type { RemoteRegion } from '../observation/remote-status.ts';
import { collectRegionFacts } from '../status.ts';
import { judgeRegion } from '../status/region-status.ts';
import { formatStatusJson } from '../observation/status-json.ts';
import type { StatusAnswer, StatusSource } from './command.ts';
import { parseStatusJson } from '../observation/status-object.ts';

export function createLocalSource(resource: string | undefined, exec = createSpawnExec()): StatusSource {
  const read = async () => {
    try {
      const view = await readRegion(exec, resource);
      const facts = await collectRegionFacts(view, exec);
      return parseStatusAnswer(formatStatusJson(view, facts, judgeRegion(view, facts)));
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
    return 'problem' in answer ? answer : parseStatusAnswer(answer.stdout);
  };
  return { name: region.name, read };
}

function parseStatusAnswer(text: string): StatusAnswer {
  const report = parseStatusJson(text);
  return report === undefined ? { problem: 'cfha status printed no report' } : { report };
}
