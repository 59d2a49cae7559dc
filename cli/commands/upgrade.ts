// cfha upgrade
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, planOptions } from '../help.ts';

export function addUpgradeCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'upgrade <file>',
    'Install this version of cfha on the nodes, the primary last, while PostgreSQL keeps running; for other software, see cfha update',
    (command) =>
      command
        .positional('file', { type: 'string', demandOption: true, describe: 'Region file (YAML)' })
        .options(planOptions)
        .example('$0 upgrade region.yaml --plan', 'test this version on the nodes, and see the steps')
        .example('$0 upgrade region.yaml', 'upgrade the nodes; after an interruption, run the command again')
        .example('$0 upgrade region.yaml --accept DOWNGRADE', 'return to this version from a newer one')
        .epilogue(
          formatExitCodes({
            0: 'done, or nothing to do',
            1: 'stopped at a problem; the remaining nodes keep their version',
            2: 'invalid region file or failed preflight; nothing was changed',
            130: 'interrupted',
          }),
        ),
    async ({ file, plan, json, accept }) => {
      const { bootstrapCommand } = await import('../../bootstrap/command.ts');
      const options = { file, plan, json, accept, upgrade: true, check: false, restart: false, removeForeign: false };
      exitWith(await bootstrapCommand(options, terminal()));
    },
  );
}
