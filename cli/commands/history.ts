// cfha history
import type { Argv } from 'yargs';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { unitMs } from '../../lib/units/duration.ts';
import { parseSince } from '../../operate/time-input.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { refuseValue } from '../option-values.ts';
import { openRegionNodes } from '../region-nodes.ts';
import { printFromReportArchive } from '../report-file.ts';

const defaultDays = 30;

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
          defaultDescription: `${defaultDays}d; all events of a report`,
          coerce: parseSinceOption,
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

function parseSinceOption(text: string): number {
  const time = parseSince(text, timeOfDayMs());
  return 'problem' in time ? refuseValue('since', text, time.problem) : time.atMs;
}

type HistoryArguments = {
  readonly file: string | undefined;
  readonly since: number | undefined;
  readonly resource: string | undefined;
  readonly last: boolean;
  readonly json: boolean;
};

async function showHistory({ file, since, ...options }: HistoryArguments, output: Output): Promise<number> {
  const sinceMs = since ?? timeOfDayMs() - defaultDays * unitMs.days;
  const nodes = await openRegionNodes(file, output);
  if (nodes === undefined) return 2;
  const { historyCommand } = await import('../../operate/history/command.ts');
  return historyCommand({ ...options, sinceMs }, nodes, output).finally(nodes.close);
}
