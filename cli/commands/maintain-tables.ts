// cfha maintain-tables
import { declareCommand } from '../declaration.ts';
import { jobChangeOptions, jobExitCodes, onServingSite, runJobCommand } from '../options/job.ts';
import { declareSwitch } from '../options/values.ts';

export const maintainTablesDeclaration = declareCommand({
  word: 'maintain-tables',
  summary: 'Rebuild bloated indexes and vacuum tables while clients keep working',
  group: 'upkeep',
  target: 'one node',
  forPair: onServingSite,
  effect: 'changes data',
  options: {
    watch: declareSwitch('Repeat the work while this node is the primary (used by cfha-maintenance.service)'),
    ...jobChangeOptions,
  },
  check: ({ watch, plan }) => !(watch && plan) || '--watch and --plan exclude each other',
  examples: [['cfha maintain-tables --plan', 'on the node of the primary, as root']],
  exitCodes: { ...jobExitCodes, 3: 'work remains; with --plan: there is a manual task' },
  needsRegion: ({ watch }) => !watch,
  run: async ({ watch, ...options }, context) => {
    const { planMaintenance, maintainOnce, maintainContinuously } =
      await import('../../operate/maintenance/commands.ts');
    const { readJobHost } = await import('../../sites/archive/job-host.ts');
    const call = { ...options, name: watch ? 'maintain-tables --watch' : 'maintain-tables', lock: 'maintenance' };
    const maintain = watch ? maintainContinuously : maintainOnce;
    return runJobCommand(context, { ...call, isService: watch, readDefaults: readJobHost }, (job) =>
      job.perform({ plan: () => planMaintenance(job), run: () => maintain(job) }),
    );
  },
});
