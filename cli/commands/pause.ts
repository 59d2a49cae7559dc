// cfha pause
import { hostname, userInfo } from 'node:os';
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addPauseCommand(program: Argv, { terminal, environment, exitWith }: CommandContext): Argv {
  return program.command(
    'pause',
    'Stop monitoring and failover for a limited time, while PostgreSQL keeps running',
    (command) =>
      addRegionCommandOptions(command)
        .option('for', {
          type: 'string',
          requiresArg: true,
          demandOption: true,
          describe: 'Length of the pause: 90s, 30m, 2h, 1d; counted from now, even if the region is paused already',
        })
        .option('why', {
          type: 'string',
          requiresArg: true,
          demandOption: true,
          describe: 'Reason, which cfha status shows',
        })
        .example('$0 pause --for 30m --why "new switch"', 'show the plan, and ask for confirmation')
        .example('$0 resume', 'end the pause before the scheduled time'),
    async ({ for: length, why, ...options }) => {
      const { expectedPauseText, findReasonProblem, parsePauseDuration } = await import('../../operate/time-input.ts');
      const { formatCaller } = await import('../../lib/host/identity.ts');
      const ms = parsePauseDuration(length);
      const reasonProblem = findReasonProblem(why);
      const problems = [
        ...(ms === undefined ? [`--for: given "${length}"; expected ${expectedPauseText}`] : []),
        ...(reasonProblem === undefined ? [] : [`--why ${reasonProblem}`]),
      ];
      if (ms === undefined || problems.length > 0) {
        terminal().err(`cfha: ${problems.join('\ncfha: ')}\n`);
        return exitWith(2);
      }
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { pauseRegion } = await import('../../operate/pause.ts');
      const { timeOfDayMs } = await import('../../lib/host/clock.ts');
      const since = timeOfDayMs();
      const by = formatCaller(environment['SUDO_USER'], userInfo().username, hostname());
      exitWith(await performRegionCommand(pauseRegion({ since, until: since + ms, by, why }), options, terminal()));
    },
  );
}
