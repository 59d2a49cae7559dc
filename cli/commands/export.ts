// cfha export
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';

export function addExportCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'export <file>',
    'Print the cluster of a region as variables of the Ansible role ha_cluster',
    (command) =>
      command
        .positional('file', { type: 'string', demandOption: true, describe: 'Region file (YAML)' })
        .option('ha-cluster', {
          type: 'boolean',
          demandOption: true,
          describe: 'Format: variables of the role ha_cluster (linux-system-roles)',
        })
        .example('$0 export --ha-cluster region.yaml >group_vars/region/cluster.yml', 'for a playbook with this role')
        .epilogue(
          formatExitCodes({
            0: 'printed',
            1: 'a node does not answer, or has no PostgreSQL',
            2: 'invalid region file',
          }),
        ),
    async ({ file }) => {
      const { exportCommand } = await import('../../bootstrap/export/command.ts');
      exitWith(await exportCommand({ file }, output));
    },
  );
}
