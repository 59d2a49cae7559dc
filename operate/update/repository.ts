// What a major upgrade and its rollback do for `backup.repository`.
import { findRepository, pgbackrestArgv, repositoryFiles } from '../../region/repository/repository.ts';
import { findNeededRelease } from '../../region/repository/versions.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { createStep, type Step } from './procedure.ts';
import { listNodes, runAsPostgres, runOn, type ConnectedRegion, type Installation } from './region.ts';

/** Throws unless each node can archive the WAL of this major version. */
export async function expectRepositoryUpgradable(region: ConnectedRegion, version: number): Promise<void> {
  const repository = findRepository(region.spec);
  if (repository === undefined) return;
  for (const node of listNodes(region)) {
    const needed = findNeededRelease(await runOn(region, node, ['pgbackrest', 'version']), version);
    if (needed !== undefined)
      throw new OperationalError(
        `${node}: PostgreSQL ${version} needs pgBackRest ${needed} or later. Update that package first`,
      );
    await runAsPostgres(region, node, pgbackrestArgv(repository, '--io-timeout=10', 'repo-ls'));
  }
}

/**
 * Returns the step that lets the repository accept the WAL of `primary`; until then the WAL waits there. The step comes
 * last, so that an outage of the repository keeps neither clients nor standbys waiting.
 */
export function listRepositorySteps(region: ConnectedRegion, primary: string, { data }: Installation): readonly Step[] {
  const repository = findRepository(region.spec);
  if (repository === undefined) return [];
  const setPath = `s|^pg1-path=.*|pg1-path=${data.replaceAll(/[\\&|]/g, '\\$&')}|`;
  return [
    createStep('upgrade-stanza', 'let the repository accept the WAL of these data; its backups stay', async () => {
      for (const node of listNodes(region)) await runOn(region, node, ['sed', '-i', setPath, repositoryFiles.config]);
      await runAsPostgres(region, primary, pgbackrestArgv(repository, '--no-online', 'stanza-upgrade'));
    }),
  ];
}
