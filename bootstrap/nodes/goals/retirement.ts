// The goal that a removed node is out of service.
import type { RegionContext } from '../../context.ts';
import { jobFilePaths } from '../../services/jobs.ts';
import { removalMarkerPath } from '../../../region/inventory/paths.ts';
import { getHostFacts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { retireCall } from '../retirement.ts';
import { buildUninterruptedCall, lackUnless } from './step.ts';
import { archiveFilePaths } from '../../backup/archive/files.ts';
import { repositoryFiles, withdrawAccessArgv } from '../../../region/repository/repository.ts';

export function buildRetiredGoal({ layout }: RegionContext, node: string): Goal {
  const files = [layout.passfile, ...jobFilePaths, ...archiveFilePaths, ...Object.values(repositoryFiles)];
  const retire = buildUninterruptedCall(retireCall, { files });
  return {
    id: 'retired',
    title: `${node} is out of service, and keeps its data in ${layout.data}`,
    lacks: (facts) => {
      const { files: found, server } = getHostFacts(facts, node);
      return [
        ...lackUnless(found[removalMarkerPath] !== undefined, `${node} has the services and passwords of the region`),
        ...lackUnless(server.state === 'stopped', `${node}: PostgreSQL runs`),
      ];
    },
    commands: () => [
      { on: node, summary: 'end the access to any backup repository', run: withdrawAccessArgv() },
      { on: node, summary: 'disable the cluster and the jobs, and remove their passwords', ...retire },
    ],
  };
}
