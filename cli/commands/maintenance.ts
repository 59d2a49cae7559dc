// cfha maintenance
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';
import { jobExitCodes, jobOptions, runJobCommand } from '../job-options.ts';

export function addMaintenanceCommand(program: Argv, context: CommandContext): Argv {
  return program.command(
    'maintenance',
    'Rebuild bloated indexes and vacuum tables while clients keep working. For Pacemaker’s maintenance mode, see cfha pause',
    (command) =>
      command
        .option('plan', {
          type: 'boolean',
          describe: 'Print the tasks with their sizes and reasons, and change nothing',
        })
        .option('watch', {
          type: 'boolean',
          conflicts: 'plan',
          describe: 'Repeat the work while this node is the primary (used by cfha-maintenance.service)',
        })
        .options(jobOptions)
        .example('$0 maintenance --plan', 'on the node of the primary, as root')
        .epilogue(formatExitCodes({ ...jobExitCodes, 3: 'work remains; with --plan: there is a manual task' })),
    async ({ plan = false, watch = false, ...options }) => {
      const { printPlan, maintainOnce, maintainContinuously } = await import('../../maintenance/commands.ts');
      const call = {
        ...options,
        name: watch ? 'maintenance --watch' : 'maintenance',
        lock: plan ? undefined : 'maintenance',
      };
      await runJobCommand(context, call, plan ? printPlan : watch ? maintainContinuously : maintainOnce);
    },
  );
}
