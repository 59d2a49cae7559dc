// cfha scan
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';
import { jobExitCodes, jobOptions, runJobCommand } from '../job-options.ts';

export function addScanCommand(program: Argv, context: CommandContext): Argv {
  return program.command(
    'scan',
    'Search the pages, indexes and WAL of this node for corruption; cfha status reports the result',
    (command) =>
      command
        .option('only-standby', {
          type: 'boolean',
          default: false,
          describe: 'Do nothing unless this node is a standby (used by cfha-scan.service)',
        })
        .options(jobOptions)
        .example('$0 scan', 'on a standby, as root, after an error of its disk')
        .epilogue(formatExitCodes({ ...jobExitCodes, 0: 'no damage', 3: 'data are damaged' })),
    async ({ onlyStandby, ...options }) => {
      const { scanServer } = await import('../../maintenance/scan/command.ts');
      await runJobCommand(context, { ...options, name: 'scan', lock: 'scan' }, (job) => scanServer(job, onlyStandby));
    },
  );
}
