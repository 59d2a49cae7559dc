// The steps that make a restored point the new beginning of a region. Clients continue until the restore is complete.
import { OperationalError } from '../lib/host/processes/exec.ts';
import { valueOf } from '../lib/pacemaker/cib/region-view.ts';
import { listBeginningSteps } from './cluster-steps.ts';
import { describeStep, type Procedure, type Step } from './procedure.ts';
import { readControl, runAsPostgres, runOn, scriptArgv, type Region } from './region.ts';
import { copyNodeFiles, listStoppingSteps, locateNext, replaceDirectories } from './replacement.ts';

export function listRestoreSteps(region: Region, procedure: Procedure): readonly Step[] {
  const { successor, from, target } = procedure;
  const next = locateNext(procedure);
  const exists = async (path: string) =>
    (await runAsPostgres(region, successor, scriptArgv('[ ! -e "$1" ] || echo yes', path))) !== '';
  return [
    describeStep(`restore into ${next} on ${successor}`, async () => {
      if (!(await exists(next)))
        region.report(
          (await runOn(region, successor, ['cfha', 'backup', 'restore', ...target, `--into=${next}`])).split('\n')[0] ??
            '',
        );
      // If the data directory is lost, the files of the backup stay, without the settings that isolate a restored server.
      if (await exists(`${from.data}/postgresql.conf`)) await copyNodeFiles(region, procedure, next);
      else await runAsPostgres(region, successor, ['truncate', '--size=0', `${next}/postgresql.auto.conf`]);
    }),
    ...listStoppingSteps(region, procedure, async (view) => {
      const { timeline } = await readControl(region, successor, { ...from, data: next });
      if (view.nodes.some((node) => parseInt(valueOf(view, node, 'timeline') ?? '0', 16) >= timeline))
        throw new OperationalError(
          `a promotion has used timeline ${timeline}, as the restored data do. Use --back, then begin again`,
        );
    }),
    replaceDirectories(region, procedure),
    ...listBeginningSteps(region, successor, from),
  ];
}
