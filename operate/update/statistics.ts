// Collects the planner's statistics after a major upgrade. That work runs beside the clones: queries are slow without
// statistics, and no failover is possible without a standby, so neither may wait for the other.
import type { Hosts } from '../../lib/host/hosts.ts';
import { describeError } from '../../lib/jobs/job.ts';
import { createStep, type Procedure, type Step } from './procedure.ts';
import { clientArgv, runAsPostgres, type ConnectedRegion } from './region.ts';

/** From 18 on, pg_upgrade keeps most statistics. The first stages of vacuumdb would replace them by coarse ones. */
async function collectStatistics(region: ConnectedRegion, { successor, to }: Procedure): Promise<void> {
  const version = Number(await runAsPostgres(region, successor, ['head', '-c', '3', `${to.data}/PG_VERSION`]));
  const options = ['--all', '--analyze-in-stages', ...(version >= 18 ? ['--missing-stats-only'] : [])];
  await runAsPostgres(region, successor, ['timeout', '1h', ...clientArgv(to, 'vacuumdb', ...options)]);
}

/** Returns the clones, of which the first starts the collection, and the step that waits for its end. */
export function addStatistics(region: ConnectedRegion, procedure: Procedure, clones: readonly Step[]): readonly Step[] {
  // The clones ask the same node for the cluster's state, and may record their steps there.
  const run: Hosts['run'] = (node, command) => region.hosts.run(node, { ...command, isBeside: true });
  const beside = { ...region, hosts: { ...region.hosts, run } };
  let collecting: Promise<string | undefined> | undefined;
  const collect = (): Promise<string | undefined> => {
    collecting ??= collectStatistics(beside, procedure).then(() => undefined, describeError);
    return collecting;
  };
  const startBeside = (step: Step): Step => ({
    ...step,
    run: () => {
      // An earlier release has recorded the statistics before the clones.
      if (!procedure.finished.includes('analyze')) void collect();
      return step.run();
    },
  });
  const finish = createStep(
    'analyze',
    'finish the statistics of the planner, which begin with the clones',
    async () => {
      const failure = await collect();
      if (failure !== undefined)
        region.report(`  Statistics are missing (${failure}). Run vacuumdb --all --analyze-only`);
    },
  );
  return [...clones.map(startBeside), finish];
}
