// cfha feed add-table, drop-table and apply-ddl
import { declareCommand } from '../../declaration.ts';
import { changeOptions } from '../../options/shared.ts';
import { feedChange, feedFilePositional, regionNumbersOption } from './options.ts';

const tablePositional = { type: 'string', demandOption: true, describe: 'Name of the table' } as const;

export const addTableDeclaration = declareCommand({
  ...feedChange,
  word: 'add-table',
  summary: 'Publish one more table, and show the progress while its rows are copied',
  group: 'build',
  positionals: { table: tablePositional, file: feedFilePositional },
  options: {
    ...feedChange.options,
    'replace-region': {
      ...regionNumbersOption,
      describe: 'Number of a region whose rows in this table of the global database are deleted and copied again',
    },
  },
  examples: [['cfha feed add-table disks', 'after the table was created in all databases']],
  run: async ({ region: regions, replaceRegion: replaceRegions, ...options }, { terminal }) => {
    const { feedAddTableCommand } = await import('../../../feed/commands/tables.ts');
    return feedAddTableCommand({ ...options, regions, replaceRegions }, terminal());
  },
});

export const dropTableDeclaration = declareCommand({
  ...feedChange,
  word: 'drop-table',
  summary: 'Stop publishing a table; the table and its rows stay in all databases',
  group: 'build',
  positionals: { table: tablePositional, file: feedFilePositional },
  examples: [['cfha feed drop-table event_streams --region 20', 'for a region behind a slow network link']],
  run: async ({ region: regions, ...options }, { terminal }) => {
    const { feedDropTableCommand } = await import('../../../feed/commands/tables.ts');
    return feedDropTableCommand({ ...options, regions }, terminal());
  },
});

export const applyDdlDeclaration = declareCommand({
  ...feedChange,
  word: 'apply-ddl',
  summary: 'Change tables in each region, then in the global database, while clients write',
  group: 'upkeep',
  positionals: {
    sql: { type: 'string', demandOption: true, describe: 'File with the statements' },
    file: feedFilePositional,
  },
  options: {
    ...changeOptions,
    done: { ...regionNumbersOption, describe: 'Number of a region that an interrupted run has changed already' },
  },
  examples: [['cfha feed apply-ddl new-column.sql', 'one transaction in each database']],
  exitCodes: {
    0: 'all databases are changed',
    1: 'failed; the error message shows how to continue',
    2: 'refused; nothing was changed',
    130: 'interrupted',
  },
  run: async (options, { terminal }) => {
    const { feedApplyDdlCommand } = await import('../../../feed/commands/ddl.ts');
    return feedApplyDdlCommand(options, terminal());
  },
});
