// cfha feed init
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { addFeedOptions, regionsOption, yesOption } from './options.ts';

export function addInitCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'init [file]',
    'Create the publications and subscriptions that are missing, and follow the first copy of the rows',
    (command) =>
      addFeedOptions(command)
        .option('plan', {
          type: 'boolean',
          default: false,
          describe: 'Check everything, print the steps, change nothing',
        })
        .option('replace-region', {
          ...regionsOption,
          describe: 'Number of a region whose rows in the global database are deleted and copied again',
        })
        .option('update-tables', {
          type: 'boolean',
          default: false,
          describe: 'Add and remove tables of existing publications, so that they match the file',
        })
        .option('yes', yesOption)
        .example('$0 feed init --plan', 'all problems at once, and the steps')
        .example('$0 feed init', 'a set-up of ManageIQ is taken over without a new copy')
        .epilogue(
          formatExitCodes({
            0: 'all regions stream into the global database, or the plan is possible',
            1: 'failed; the same command continues',
            2: 'refused; nothing was changed',
            130: 'interrupted; PostgreSQL continues a copy that has started',
          }),
        ),
    async ({ file, region, replaceRegion, updateTables, plan, yes, json }) => {
      const { feedInitCommand } = await import('../../../feed/commands/init.ts');
      exitWith(
        await feedInitCommand(
          { file, regions: region, replaceRegions: replaceRegion, updateTables, plan, yes, json },
          terminal(),
        ),
      );
    },
  );
}
