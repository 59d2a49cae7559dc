// cfha feed status
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { declareDuration } from '../../option-values.ts';
import { addFeedOptions, findWatchIntervalProblem } from './options.ts';

export function addStatusCommand(feed: Argv, { output, exitWith }: CommandContext): Argv {
  return feed.command(
    'status [file]',
    'Show for each region whether its feed streams, the lag, and whether a failover would stop the feed',
    (command) =>
      addFeedOptions(command)
        .option('watch', {
          ...declareDuration('watch', 'seconds'),
          describe: 'Print a line for each region at this interval in seconds, in the form of CloudForms’ evm.log',
        })
        .option('html', {
          type: 'string',
          requiresArg: true,
          describe: 'Write a page with the backlog over time; each call adds to the page',
        })
        .example(
          '$0 feed status --watch 60 --html backlog.html',
          'a line in the log and a point on the page every minute',
        )
        .example('$0 feed status', 'backlog, WAL that the region retains, and what to repair')
        .epilogue(
          formatExitCodes({
            0: 'all regions stream, and would continue after a failover',
            1: 'the global database cannot be read',
            2: 'the file is invalid',
            3: 'all regions stream, but a failover would stop a feed',
            4: 'a region neither streams nor runs its initial copy',
          }),
        ),
    async ({ file, region, json, watch, html }) => {
      const problem = findWatchIntervalProblem(watch);
      if (problem !== undefined) {
        output.err(`cfha: ${problem}. See cfha feed status --help\n`);
        return exitWith(2);
      }
      const { feedStatusCommand } = await import('../../../feed/commands/status.ts');
      exitWith(await feedStatusCommand({ file, regions: region, json, watch, html }, output));
    },
  );
}
