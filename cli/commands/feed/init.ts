// cfha feed init
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { addFeedOptions, regionNumbersOption, yesOption } from './options.ts';

export function addInitCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'init [file]',
    'Create the publications and subscriptions that are missing, and show the progress of the initial copy',
    (command) =>
      addFeedOptions(command)
        .option('plan', {
          type: 'boolean',
          default: false,
          describe: 'Check everything, print the steps, change nothing',
        })
        .option('replace-region', {
          ...regionNumbersOption,
          describe: 'Number of a region whose rows in the global database are deleted and copied again',
        })
        .option('update-tables', {
          type: 'boolean',
          default: false,
          describe: 'Add and remove tables of existing publications, so that they match the file',
        })
        .option('yes', yesOption)
        .example('$0 feed init --plan', 'print all problems and the steps')
        .example('$0 feed init', 'takes over the existing replication of ManageIQ without a new copy')
        .epilogue(
          formatExitCodes({
            0: 'all regions stream into the global database, or --plan found no problem',
            1: 'failed; run the same command again to continue',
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
