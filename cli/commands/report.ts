// cfha report
import type { Argv } from 'yargs';
import type { Output } from '../../lib/host/terminal.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { openRegionNodes } from '../region-nodes.ts';

export function addReportCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'report [file]',
    'Write one archive for support: status, diagnosis, history, logs and configuration, without secrets',
    (command) =>
      command
        .positional('file', { type: 'string', describe: 'Region file; without it, only this node is examined' })
        .option('resource', resourceOption)
        .option('output', {
          type: 'string',
          requiresArg: true,
          describe: 'Path of the archive; by default cfha-report-REGION-TIME.tar.gz in the current directory',
        })
        .example('$0 report region.yaml', 'from all nodes over ssh; unreachable nodes are reported')
        .example('$0 report --output report.tar.gz', 'on a node, as root')
        .epilogue(
          formatExitCodes({
            0: 'written',
            1: 'no node answers, or the file cannot be written',
            2: 'invalid call or region file',
          }),
        ),
    async (options) => exitWith(await report(options, output)),
  );
}

type ReportArguments = {
  readonly file: string | undefined;
  readonly resource: string | undefined;
  readonly output: string | undefined;
};

async function report(options: ReportArguments, output: Output): Promise<number> {
  const nodes = await openRegionNodes(options.file, output);
  if (nodes === undefined) return 2;
  const { reportCommand } = await import('../../verify/bundle/command.ts');
  return reportCommand({ ...options, region: nodes.region }, nodes, output).finally(nodes.close);
}
