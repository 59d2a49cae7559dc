// cfha feed verify, repair, resync and check-schema
import type { Argv } from 'yargs';
import type { VerifyOptions } from '../../../feed/commands/verify.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { declareDuration } from '../../option-values.ts';
import { addFeedOptions, findWatchIntervalProblem, yesOption } from './options.ts';

const tableOption = {
  type: 'string',
  array: true,
  requiresArg: true,
  default: [] as string[],
  defaultDescription: 'all',
  describe: 'Name of a table; may be given more than once',
} as const;

const loadPercentOption = {
  type: 'number',
  requiresArg: true,
  default: 100,
  describe: 'Percentage of the time spent on reading; the command pauses after each table to limit the load',
} as const;

/**
 * The option --max-deletions limits a repair, which deletes the rows of the global database that the region no longer has. A failover loses
 * only seconds of writes, so it explains only a few such rows. If a region lacks more than 10,000 rows, it was probably restored from a
 * backup. The repair then stops, because the global database might have the only copy of those rows.
 */
const maxDeletionsOption = {
  type: 'number',
  requiresArg: true,
  default: 10_000,
  describe: 'Stop before more rows than this are deleted in the global database',
} as const;

const repairExitCodesHelp = formatExitCodes({
  0: 'the rows are the same now',
  1: 'failed; run the same command again to continue',
  2: 'refused; nothing was changed',
  130: 'interrupted; run the same command again to continue',
});

async function runVerifyOrRepair(options: VerifyOptions, terminal: Terminal, watch?: number): Promise<number> {
  const problem = findOptionProblem(options, watch);
  if (problem !== undefined) {
    terminal.err(`cfha: ${problem}\n`);
    return 2;
  }
  if (watch === undefined)
    return (await import('../../../feed/commands/verify.ts')).feedVerifyCommand(options, terminal);
  return (await import('../../../feed/commands/repair-watch.ts')).feedRepairWatchCommand(options, watch, terminal);
}

function findOptionProblem(
  { load, tables, maxDeletions, plan }: VerifyOptions,
  watch: number | undefined,
): string | undefined {
  if (!(load >= 1 && load <= 100)) return '--load must be a number from 1 to 100';
  if (!(maxDeletions >= 0)) return '--max-deletions must be a number of rows';
  if (watch !== undefined && (tables.length > 0 || plan === true))
    return '--watch repairs all tables: remove --table and --plan';
  return findWatchIntervalProblem(watch);
}

export function addVerifyCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'verify [file]',
    'Compare all rows of the regions with the global database, while clients write; change nothing',
    (command) =>
      addFeedOptions(command)
        .option('table', tableOption)
        .option('load', loadPercentOption)
        .example('$0 feed verify --region 10', 'after a failover that lost the slot, or before an important report')
        .epilogue(
          formatExitCodes({
            0: 'the rows are the same',
            1: 'failed, or some rows changed too often to be compared',
            2: 'the file is invalid',
            3: 'rows differ',
            130: 'interrupted',
          }),
        ),
    async ({ region: regions, table: tables, ...options }) =>
      exitWith(
        await runVerifyOrRepair({ ...options, regions, tables, repair: false, yes: true, maxDeletions: 0 }, terminal()),
      ),
  );
}

export function addRepairCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'repair [file]',
    'Compare all rows, and copy the differing rows again; first create a new slot if the feed has lost its slot',
    (command) =>
      addFeedOptions(command)
        .option('table', tableOption)
        .option('load', loadPercentOption)
        .option('watch', {
          ...declareDuration('watch', 'seconds'),
          describe: 'Check the feeds at this interval in seconds, and repair each feed that is lost or incomplete',
        })
        .option('plan', {
          type: 'boolean',
          default: false,
          describe: 'Print the rows that would be changed, and change nothing',
        })
        .option('max-deletions', maxDeletionsOption)
        .option('yes', yesOption)
        .example('$0 feed repair --region 10', 'after a failover that lost the slot')
        .example('$0 feed repair --watch 5 --yes', 'as a service; before PostgreSQL 17, a failover loses the slot')
        .epilogue(repairExitCodesHelp),
    async ({ region: regions, table: tables, watch, ...options }) =>
      exitWith(await runVerifyOrRepair({ ...options, regions, tables, repair: !options.plan }, terminal(), watch)),
  );
}

export function addResyncCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'resync <table> [file]',
    'Copy one table again where it differs, by ranges of IDs and without TRUNCATE, while the feed continues',
    (command) =>
      addFeedOptions(command.positional('table', { type: 'string', demandOption: true, describe: 'Name of the table' }))
        .option('max-deletions', maxDeletionsOption)
        .option('yes', yesOption)
        .example('$0 feed resync vms', 'after rows of this table were changed in the global database')
        .epilogue(repairExitCodesHelp),
    async ({ region: regions, table, ...options }) =>
      exitWith(await runVerifyOrRepair({ ...options, regions, tables: [table], repair: true, load: 100 }, terminal())),
  );
}

export function addCheckSchemaCommand(feed: Argv, { output, exitWith }: CommandContext): Argv {
  return feed.command(
    'check-schema [file]',
    'Compare the tables of the regions with those of the global database',
    (command) =>
      addFeedOptions(command)
        .example('$0 feed check-schema', 'after an upgrade, before cfha feed resume')
        .epilogue(
          formatExitCodes({
            0: 'no difference stops the feed',
            1: 'a server cannot be read',
            2: 'the file is invalid',
            3: 'a difference stops the feed',
          }),
        ),
    async ({ file, region, json }) => {
      const { feedCheckSchemaCommand } = await import('../../../feed/commands/check-schema.ts');
      exitWith(await feedCheckSchemaCommand({ file, regions: region, json }, output));
    },
  );
}
