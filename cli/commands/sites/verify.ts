// cfha sites verify
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { addDrillOptions, addStaticAndReportOptions } from '../../verify-options.ts';
import { getConfigOption } from './config-option.ts';

export function addVerifyCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'verify',
    'Test the failover between the sites: by read-only (static) checks, and by drills that cause failures. Run the command on a host that reaches both sites by ssh; some drills need a third host',
    (command) =>
      addDrillOptions(addStaticAndReportOptions(command))
        .option('passfile', {
          type: 'string',
          requiresArg: true,
          describe: 'Password file for database.user on both sites; default: database.passfile, then ~/.pgpass',
        })
        .example('$0 sites verify --static', 'check both sites without causing a failure')
        .example('$0 sites verify --only switchover', 'one drill, after you type the first site’s name')
        .example('$0 sites verify --yes --html report.html', 'all drills, and the report')
        .epilogue(
          `${formatExitCodes({
            0: 'all checks and drills passed',
            1: 'a check or drill failed',
            2: 'could not run',
            130: 'interrupted; the drill was undone',
          })}\n\nAll drills: docs/sites.md`,
        ),
    async ({ only, maxGap: maxGapSeconds, loss, ...options }) => {
      const { verifyPairCommand } = await import('../../../verify/sites/command.ts');
      const names = only.split(',').filter((name) => name !== '');
      const wanted = { ...options, config: getConfigOption(options), only: names, noLoss: !loss, maxGapSeconds };
      exitWith(await verifyPairCommand(wanted, terminal()));
    },
  );
}
