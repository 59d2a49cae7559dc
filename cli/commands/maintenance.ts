// cfha maintenance
import { declareCommand } from '../declaration.ts';
import { jobExitCodes, jobOptions, runJobCommand } from '../options/job.ts';

export const maintenanceDeclaration = declareCommand({
  word: 'maintenance',
  summary:
    'Rebuild bloated indexes and vacuum tables while clients keep working. For Pacemaker’s maintenance mode, see cfha pause',
  group: 'upkeep',
  target: 'one node',
  effect: 'changes data',
  options: {
    plan: { type: 'boolean', describe: 'Print the tasks with their sizes and reasons, and change nothing' },
    watch: {
      type: 'boolean',
      conflicts: 'plan',
      describe: 'Repeat the work while this node is the primary (used by cfha-maintenance.service)',
    },
    ...jobOptions,
  },
  examples: [['cfha maintenance --plan', 'on the node of the primary, as root']],
  exitCodes: { ...jobExitCodes, 3: 'work remains; with --plan: there is a manual task' },
  needsRegion: ({ watch }) => watch !== true,
  run: async ({ plan = false, watch = false, ...options }, context) => {
    const { printPlan, maintainOnce, maintainContinuously } = await import('../../maintenance/commands.ts');
    const call = {
      ...options,
      name: watch ? 'maintenance --watch' : 'maintenance',
      lock: plan ? undefined : 'maintenance',
    };
    return runJobCommand(context, call, plan ? printPlan : watch ? maintainContinuously : maintainOnce);
  },
});
