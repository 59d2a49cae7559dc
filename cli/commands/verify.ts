// cfha verify
import type { Argv } from 'yargs';
import type { DrillTerminal } from '../../verify/drills/terminal.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { addDrillOptions, addStaticAndReportOptions } from '../verify-options.ts';
import { printFromReportArchive } from '../report-file.ts';

export function addVerifyCommand(program: Argv, { terminal, output, exitWith }: CommandContext): Argv {
  return program.command(
    'verify [file]',
    'Test the failover of a region: by read-only (static) checks, and by drills that cause failures and undo them',
    (command) =>
      addDrillOptions(addStaticAndReportOptions(command))
        .positional('file', {
          type: 'string',
          describe: 'Region file, or an archive of cfha report; without a file, --static checks this node alone',
        })
        .option('cib', { type: 'string', requiresArg: true, describe: 'Check this saved CIB, without a cluster' })
        .option('resource', resourceOption)
        .example('$0 verify region.yaml --static', 'check all nodes, and compare them with the file')
        .example('$0 verify --cib cib.xml', 'check a CIB from another cluster')
        .example('$0 verify region.yaml --only switchover,crash', 'two drills, after you type the region’s name')
        .example('$0 verify --undo region.yaml', 'undo the changes of a run that was killed')
        .epilogue(
          `${formatExitCodes({
            0: 'all checks and drills passed',
            1: 'a check or drill failed',
            2: 'could not run',
            130: 'interrupted; the drill was undone',
          })}\n\nAll checks and drills: docs/verify.md`,
        ),
    async (options) =>
      exitWith((await printFromReportArchive('verify', options, output)) ?? (await runVerify(options, terminal()))),
  );
}

type VerifyOptions = {
  readonly file: string | undefined;
  readonly cib: string | undefined;
  readonly resource: string | undefined;
  readonly only: string;
  readonly maxGap: number | undefined;
  readonly junit: string | undefined;
  readonly html: string | undefined;
  readonly loss: boolean;
} & Readonly<Record<'static' | 'all' | 'json' | 'yes' | 'list' | 'undo', boolean>>;

async function runVerify(options: VerifyOptions, terminal: DrillTerminal): Promise<number> {
  if (options.list || options.undo) {
    const { listDrillsCommand, undoDrillsCommand } = await import('../../verify/region/command.ts');
    return options.list ? listDrillsCommand(terminal) : undoDrillsCommand(options.file, terminal);
  }
  if (!options.static && options.cib === undefined) return runDrills(options, terminal);
  const { staticChecksCommand } = await import('../../verify/static/command.ts');
  return staticChecksCommand(options, terminal);
}

async function runDrills({ maxGap, file, ...options }: VerifyOptions, terminal: DrillTerminal): Promise<number> {
  if (file === undefined) {
    terminal.err(
      'cfha: drills need the region file: cfha verify FILE. For checks without a region file: cfha verify --static\n',
    );
    return 2;
  }
  const { runDrillsCommand } = await import('../../verify/region/command.ts');
  const only = options.only.split(',').filter((name) => name !== '');
  return runDrillsCommand({ ...options, file, only, maxGapSeconds: maxGap, noLoss: !options.loss }, terminal);
}
