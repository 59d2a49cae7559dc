// cfha feed add-table, drop-table and apply-ddl
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { feedChangeExitCodesHelp } from './changes.ts';
import { addFeedOptions, addFeedFileAndJsonOptions, regionNumbersOption, yesOption } from './options.ts';

const tablePositional = { type: 'string', demandOption: true, describe: 'Name of the table' } as const;

export function addAddTableCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'add-table <table> [file]',
    'Publish one more table, and show the progress while its rows are copied',
    (command) =>
      addFeedOptions(command.positional('table', tablePositional))
        .option('replace-region', {
          ...regionNumbersOption,
          describe: 'Number of a region whose rows in this table of the global database are deleted and copied again',
        })
        .option('yes', yesOption)
        .example('$0 feed add-table disks', 'after the table was created in all databases')
        .epilogue(feedChangeExitCodesHelp),
    async ({ region: regions, replaceRegion: replaceRegions, ...options }) => {
      const { feedAddTableCommand } = await import('../../../feed/commands/tables.ts');
      exitWith(await feedAddTableCommand({ ...options, regions, replaceRegions }, terminal()));
    },
  );
}

export function addDropTableCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'drop-table <table> [file]',
    'Stop publishing a table; the table and its rows stay in all databases',
    (command) =>
      addFeedOptions(command.positional('table', tablePositional))
        .option('yes', yesOption)
        .example('$0 feed drop-table event_streams --region 20', 'for a region behind a slow network link')
        .epilogue(feedChangeExitCodesHelp),
    async ({ region: regions, ...options }) => {
      const { feedDropTableCommand } = await import('../../../feed/commands/tables.ts');
      exitWith(await feedDropTableCommand({ ...options, regions }, terminal()));
    },
  );
}

export function addApplyDdlCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'apply-ddl <sql> [file]',
    'Change tables in each region, then in the global database, while clients write',
    (command) =>
      addFeedFileAndJsonOptions(
        command.positional('sql', { type: 'string', demandOption: true, describe: 'File with the statements' }),
      )
        .option('done', {
          ...regionNumbersOption,
          describe: 'Number of a region that an interrupted run has changed already',
        })
        .option('yes', yesOption)
        .example('$0 feed apply-ddl new-column.sql', 'one transaction in each database')
        .epilogue(
          formatExitCodes({
            0: 'all databases are changed',
            1: 'failed; the error message shows how to continue',
            2: 'refused; nothing was changed',
            130: 'interrupted',
          }),
        ),
    async (options) => {
      const { feedApplyDdlCommand } = await import('../../../feed/commands/ddl.ts');
      exitWith(await feedApplyDdlCommand(options, terminal()));
    },
  );
}
