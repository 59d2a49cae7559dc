// cfha switchover
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addSwitchoverCommand(program: Argv, { terminal, environment, exitWith }: CommandContext): Argv {
  return program.command(
    'switchover',
    'Promote the standby with all WAL, and make the primary its standby',
    (command) =>
      addRegionCommandOptions(command)
        .option('to', {
          type: 'string',
          requiresArg: true,
          describe: 'Node to promote; required if there are several standbys',
        })
        .option('force', {
          type: 'boolean',
          describe:
            'Continue even if the primary’s shutdown would be delayed, subscribers would stop, or the standby is damaged',
        })
        .option('at', {
          type: 'string',
          requiresArg: true,
          conflicts: ['force', 'cancel'],
          describe:
            'Schedule the switchover on this node; it runs only if the region is healthy: 02:00, "2026-12-19 02:00"',
        })
        .option('pause', {
          type: 'boolean',
          describe: 'Pause connection poolers during the switchover (default); --no-pause disconnects their clients',
          conflicts: 'at',
        })
        .option('resume-poolers', {
          type: 'boolean',
          describe: 'Only resume paused connection poolers; use it if a node failed while it ran a switchover',
        })
        .option('cancel', { type: 'boolean', describe: 'Cancel the scheduled switchover' })
        .option('scheduled', { type: 'number', hidden: true })
        .example('$0 switchover', 'show the plan, and ask for confirmation')
        .example('$0 switchover --at 02:00', 'tonight, or not at all if no standby streams at that time')
        .example('$0 switchover --to db2 --yes', 'promote db2 without confirmation'),
    async ({ to, force, at, cancel, scheduled, resumePoolers, ...options }) => {
      if (resumePoolers === true)
        return exitWith(
          await (await import('../../operate/switchover/pooler-pause.ts')).resumePoolersCommand(terminal()),
        );
      if (scheduled !== undefined) {
        const { runScheduledSwitchover } = await import('../../operate/switchover/scheduled-run.ts');
        return exitWith(await runScheduledSwitchover(options.resource, scheduled, terminal()));
      }
      if (at !== undefined || cancel === true) {
        const { scheduleSwitchoverCommand } = await import('../../operate/switchover/schedule-command.ts');
        const sudoUser = environment['SUDO_USER'];
        return exitWith(await scheduleSwitchoverCommand({ ...options, at, to, sudoUser }, terminal()));
      }
      const { findShutdownBlockers } = await import('../../operate/switchover/blocker-query.ts');
      const { calculateConstraintExpiry, performRegionCommand } = await import('../../operate/command-run.ts');
      const { createSwitchoverCommand } = await import('../../operate/switchover/switchover.ts');
      const blockers = force === true ? undefined : await findShutdownBlockers(options.resource);
      exitWith(
        await performRegionCommand(
          createSwitchoverCommand(to, calculateConstraintExpiry(), blockers),
          options,
          terminal(),
        ),
      );
    },
  );
}
