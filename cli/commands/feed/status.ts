// cfha feed status
import { declareCommand } from '../../declaration.ts';
import { feedFilePositional, feedOptions, findWatchIntervalProblem } from './options.ts';
import { declareDuration, declareText } from '../../options/values.ts';

export const statusDeclaration = declareCommand({
  word: 'status',
  summary: 'Show for each region whether its feed streams, the lag, and whether a failover would stop the feed',
  group: 'inspect',
  target: 'feed',
  effect: 'reads',
  positionals: { file: feedFilePositional },
  options: {
    ...feedOptions,
    watch: {
      ...declareDuration('watch', 'seconds'),
      describe: 'Print a line for each region at this interval in seconds, in the form of CloudForms’ evm.log',
    },
    html: declareText('Write a page with the backlog over time; each call adds to the page'),
  },
  examples: [
    ['cfha feed status --watch 60 --html backlog.html', 'a line in the log and a point on the page every minute'],
    ['cfha feed status', 'backlog, WAL that the region retains, and what to repair'],
  ],
  exitCodes: {
    0: 'all regions stream, and would continue after a failover',
    1: 'the global database cannot be read',
    2: 'the file is invalid',
    3: 'all regions stream, but a failover would stop a feed',
    4: 'a region neither streams nor runs its initial copy',
  },
  run: async ({ file, region, json, watch, html }, { output }) => {
    const problem = findWatchIntervalProblem(watch);
    if (problem !== undefined) {
      output.err(`cfha: ${problem}. See cfha feed status --help\n`);
      return 2;
    }
    const { feedStatusCommand } = await import('../../../feed/commands/status.ts');
    return feedStatusCommand({ file, regions: region, json, watch, html }, output);
  },
});
