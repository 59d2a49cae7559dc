// cfha cleanup
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addCleanupCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'cleanup [node]',
    'Clear recorded failures, so that Pacemaker starts PostgreSQL again',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', describe: 'Node; all nodes if omitted' })
        .example('$0 cleanup db2', 'show the failures on db2, and ask for confirmation')
        .example('$0 cleanup --yes', 'clear the failures on all nodes and wait until PostgreSQL runs'),
    async ({ node, ...options }) => {
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { clearRecordedFailures } = await import('../../operate/cleanup.ts');
      exitWith(await performRegionCommand(clearRecordedFailures(node), options, terminal()));
    },
  );
}
