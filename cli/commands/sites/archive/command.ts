// cfha sites archive
import type { Argv } from 'yargs';
import type { CommandContext } from '../../../context.ts';
import { formatExitCodes } from '../../../help.ts';
import { getConfigOption } from '../config-option.ts';

export function addSiteArchiveCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'archive',
    'Show this site’s WAL archive and its copy (mirror) of the other site’s archive',
    (command) =>
      command
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object' })
        .example('$0 sites archive', 'on either site, as root')
        .epilogue(
          formatExitCodes({
            0: 'nothing needs repair',
            1: 'the pair has no archive, or the site’s data cannot be read',
            2: 'invalid call or configuration',
            3: 'something needs repair',
          }),
        ),
    async ({ json, ...options }) => {
      const { archiveCommand } = await import('../../../../sites/archive/commands.ts');
      exitWith(await archiveCommand({ config: getConfigOption(options), json }, terminal()));
    },
  );
}
