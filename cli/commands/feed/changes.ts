// cfha feed pause, resume, skip and remove
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { addFeedOptions, yesOption } from './options.ts';

/** The table of exit codes in the help of the commands that change a feed. */
export const feedChangeExitCodesHelp = formatExitCodes({
  0: 'done, or nothing to do',
  1: 'failed; run the same command again to continue',
  2: 'refused; nothing was changed',
  130: 'interrupted',
});

export function addPauseCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'pause [file]',
    'Pause the replication into the global database, and show how long the regions can retain WAL for it',
    (command) =>
      addFeedOptions(command)
        .option('yes', yesOption)
        .example('$0 feed pause --region 10', 'before an upgrade of the application in region 10')
        .epilogue(feedChangeExitCodesHelp),
    async ({ file, region, yes, json }) => {
      const { feedPauseCommand } = await import('../../../feed/commands/changes.ts');
      exitWith(await feedPauseCommand({ file, regions: region, yes, json }, terminal()));
    },
  );
}

export function addResumeCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'resume [file]',
    'Resume the replication into the global database, unless a table differs in a way that would stop it',
    (command) =>
      addFeedOptions(command)
        .option('yes', yesOption)
        .example('$0 feed resume', 'after the upgrade of all databases')
        .epilogue(feedChangeExitCodesHelp),
    async ({ file, region, yes, json }) => {
      const { feedResumeCommand } = await import('../../../feed/commands/changes.ts');
      exitWith(await feedResumeCommand({ file, regions: region, yes, json }, terminal()));
    },
  );
}

export function addSkipCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'skip [file]',
    'Show the transaction at which the replication from a region has stopped, and skip that transaction',
    (command) =>
      addFeedOptions(command)
        .option('yes', yesOption)
        .example(
          '$0 feed skip --region 10',
          'if a row in the global database causes a conflict, and its value does not matter',
        )
        .example('$0 feed repair --region 10', 'afterwards: copies the rows of the skipped transaction')
        .epilogue(feedChangeExitCodesHelp),
    async ({ file, region, yes, json }) => {
      const { feedSkipCommand } = await import('../../../feed/commands/skip.ts');
      exitWith(await feedSkipCommand({ file, regions: region, yes, json }, terminal()));
    },
  );
}

export function addRemoveCommand(feed: Argv, { terminal, exitWith }: CommandContext): Argv {
  return feed.command(
    'remove [file]',
    'Remove the feed: subscription, slot, and the publication and role that cfha has created; copied rows stay',
    (command) =>
      addFeedOptions(command)
        .option('abandon-slots', {
          type: 'boolean',
          default: false,
          describe: 'Also remove the feeds of regions that do not answer; their slots stay in those regions',
        })
        .option('yes', yesOption)
        .example('$0 feed remove --region 10', 'region 10 leaves the global database')
        .epilogue(feedChangeExitCodesHelp),
    async ({ file, region, abandonSlots, yes, json }) => {
      const { feedRemoveCommand } = await import('../../../feed/commands/changes.ts');
      exitWith(await feedRemoveCommand({ file, regions: region, abandonSlots, yes, json }, terminal()));
    },
  );
}
