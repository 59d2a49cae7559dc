// cfha history
import type { Argv } from 'yargs';
import type { Output } from '../../lib/host/terminal.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { openRegionNodes } from '../region-nodes.ts';
import { printFromReportArchive } from '../report-file.ts';

export function addHistoryCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'history [file]',
    'Show each failover, switchover, fencing, rejoin, and refused start or promotion: its cause, its phases and what was lost',
    (command) =>
      command
        .positional('file', {
          type: 'string',
          describe: 'Region file, or an archive of cfha report; without a file, only the logs of this node are read',
        })
        .option('last', { type: 'boolean', default: false, describe: 'Show the last event only' })
        .option('since', {
          type: 'string',
          requiresArg: true,
          default: '30d',
          describe: 'Start of the period: 90min, 24h, 7d, 2w, or a date such as 2026-12-24 or "2026-12-24 13:00"',
        })
        .option('resource', resourceOption)
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object per event' })
        .example('$0 history region.yaml --since 24h', 'from all nodes over ssh; unreachable nodes are left out')
        .example('$0 history --last', 'on a node, as root')
        .epilogue(formatExitCodes({ 0: 'printed', 1: 'no node could be read', 2: 'invalid call or region file' })),
    async (options) =>
      exitWith((await printFromReportArchive('history', options, output)) ?? (await showHistory(options, output))),
  );
}

type HistoryArguments = {
  readonly file: string | undefined;
  readonly since: string;
  readonly resource: string | undefined;
  readonly last: boolean;
  readonly json: boolean;
};

async function showHistory({ file, since, ...options }: HistoryArguments, output: Output): Promise<number> {
  const { parseSince } = await import('../../operate/history/since.ts');
  const { timeOfDayMs } = await import('../../lib/host/clock.ts');
  const sinceMs = parseSince(since, timeOfDayMs());
  if (sinceMs === undefined) {
    output.err(
      `cfha: --since ${since} is not a time in the past. Examples: 90min, 24h, 7d, 2026-12-24, "2026-12-24 13:00"\n`,
    );
    return 2;
  }
  const nodes = await openRegionNodes(file, output);
  if (nodes === undefined) return 2;
  const { historyCommand } = await import('../../operate/history/command.ts');
  return historyCommand({ ...options, sinceMs }, nodes, output).finally(nodes.close);
}
