// cfha resume
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addResumeCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'resume',
    'End a pause early, after showing what Pacemaker will find and do',
    (command) =>
      addRegionCommandOptions(command).example(
        '$0 resume',
        'compare the servers with Pacemaker’s view, show the plan, and ask for confirmation',
      ),
    async (options) => {
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { resumeRegion } = await import('../../operate/pause.ts');
      const { findServerStates } = await import('../../operate/server-states.ts');
      exitWith(await performRegionCommand(resumeRegion(await findServerStates(options.resource)), options, terminal()));
    },
  );
}
