// cfha diagnose
import type { Argv } from 'yargs';
import type { Output } from '../../lib/host/terminal.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { openRegionNodes } from '../region-nodes.ts';
import { printFromReportArchive } from '../report-file.ts';

export function addDiagnoseCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'diagnose [file]',
    'Find the problems of a region; print the evidence and a command for each',
    (command) =>
      command
        .positional('file', {
          type: 'string',
          describe: 'Region file, or an archive of cfha report; without a file, only this node is examined',
        })
        .option('resource', resourceOption)
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object' })
        .example('$0 diagnose region.yaml', 'from all nodes over ssh; unreachable nodes are reported')
        .example('$0 diagnose', 'on a node, as root')
        .epilogue(
          formatExitCodes({
            0: 'no problem was found',
            1: 'at least one problem was found',
            2: 'invalid call or region file',
          }),
        ),
    async (options) =>
      exitWith((await printFromReportArchive('diagnose', options, output)) ?? (await diagnose(options, output))),
  );
}

type DiagnoseArguments = {
  readonly file: string | undefined;
  readonly resource: string | undefined;
  readonly json: boolean;
};

async function diagnose(options: DiagnoseArguments, output: Output): Promise<number> {
  const { getOwnIdentity } = await import('../../lib/host/identity.ts');
  if (options.file === undefined && getOwnIdentity().uid !== 0) {
    output.err('cfha: only root may read the state of the cluster: run cfha diagnose as root, or name a region file\n');
    return 2;
  }
  const nodes = await openRegionNodes(options.file, output);
  if (nodes === undefined) return 2;
  const { diagnoseCommand } = await import('../../verify/diagnosis/command.ts');
  return diagnoseCommand(options, nodes, output).finally(nodes.close);
}
