// The steps that reset a whole region to a restored point in time. The backup is first restored into a separate directory while clients
// keep working. Only then is the region stopped.
import { OperationalError } from '../lib/host/processes/exec.ts';
import { getAttribute } from '../lib/pacemaker/cib/region-view.ts';
import { listStartAndCloneSteps } from './cluster-steps.ts';
import { createStep, type Procedure, type Step } from './procedure.ts';
import { readNodeControlData, runAsPostgres, runOn, scriptArgv, type ConnectedRegion } from './region.ts';
import { copyConfigurationFiles, listStoppingSteps, locateNextData, createDirectorySwapStep } from './replacement.ts';

export function listRestoreSteps(region: ConnectedRegion, procedure: Procedure): readonly Step[] {
  const { successor, from, target } = procedure;
  const next = locateNextData(procedure);
  const exists = async (path: string) =>
    (await runAsPostgres(region, successor, scriptArgv('[ ! -e "$1" ] || echo yes', path))) !== '';
  return [
    createStep('restore', `restore into ${next} on ${successor}`, async () => {
      if (!(await exists(next)))
        region.report(
          (await runOn(region, successor, ['cfha', 'backup', 'restore', ...target, `--into=${next}`])).split('\n')[0] ??
            '',
        );
      // If the present data directory is lost, the configuration files from the backup are used. Only postgresql.auto.conf is emptied:
      // `cfha backup restore` has added settings there that keep a restored copy apart from the running region.
      if (await exists(`${from.data}/postgresql.conf`)) await copyConfigurationFiles(region, procedure, next);
      else await runAsPostgres(region, successor, ['truncate', '--size=0', `${next}/postgresql.auto.conf`]);
    }),
    ...listStoppingSteps(region, procedure, async (view) => {
      const { timeline } = await readNodeControlData(region, successor, { ...from, data: next });
      if (view.nodes.some((node) => parseInt(getAttribute(view, node, 'timeline') ?? '0', 16) >= timeline))
        throw new OperationalError(
          `the restored data are on timeline ${timeline}, but a promotion has already used that timeline or a later one. Use --back, then start again`,
        );
    }),
    createDirectorySwapStep(region, procedure),
    ...listStartAndCloneSteps(region, successor, from),
  ];
}
