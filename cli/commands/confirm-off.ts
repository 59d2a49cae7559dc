// cfha confirm-off
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addConfirmOffCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'confirm-off <node>',
    'Confirm that a lost node is off, if its fencing fails',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', {
          type: 'string',
          demandOption: true,
          describe: 'Lost node; refused if it shows a sign of life',
        })
        .option('plan', {
          type: 'boolean',
          default: false,
          describe: 'Look for signs of life, show the plan, and change nothing',
        })
        .option('ignore-device', {
          type: 'boolean',
          default: false,
          describe: 'Continue although a fence device reports the node as on',
        })
        .example('$0 confirm-off db1 --plan', 'on db2: show whether db1 still answers')
        .example('$0 confirm-off db1', 'on db2, after you have made sure that db1 is off'),
    async ({ plan, ...options }) => {
      const { confirmOffCommand } = await import('../../operate/fencing/confirm-off.ts');
      exitWith(await confirmOffCommand({ ...options, onlyPlan: plan }, terminal()));
    },
  );
}
