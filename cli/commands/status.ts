// cfha status
import type { Argv } from 'yargs';
import type { Output } from '../../lib/host/terminal.ts';
import type { StatusSource } from '../../operate/watch/command.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';
import { openRegionNodes, type RegionNodes } from '../region-nodes.ts';

export function addStatus(program: Argv, { terminal, output, exitWith }: CommandContext): Argv {
  return program.command(
    'status [name..]',
    'Show whether clients can write, whether a failover would succeed, and what to repair',
    (command) =>
      command
        .positional('name', {
          type: 'string',
          array: true,
          describe: `Region files (.yaml), whose nodes are queried over ssh; or the ${resourceOption.describe}`,
        })
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object for each region' })
        .option('watch', {
          type: 'boolean',
          default: false,
          describe: 'Redraw the status every second, with the latest changes; q ends it',
        })
        .option('record', {
          type: 'boolean',
          default: false,
          describe: 'Write the status to a file every few seconds, for cfha serve: the unit cfha-status.service',
        })
        .example('$0 status', 'on any node of the region, as root')
        .example('$0 status dc1.yaml dc2.yaml', 'from an administrator’s host: one line for each region')
        .example('$0 status region.yaml --watch', 'during a switchover or a repair')
        .epilogue(
          formatExitCodes({
            0: 'healthy',
            1: 'the cluster does not answer, or may only be read by root',
            2: 'invalid call or region file',
            3: 'writable, but a failover would fail or lose data',
            4: 'not writable',
          }),
        ),
    async ({ name = [], json, record, watch }) => {
      if (!record) return exitWith(await showStatus(name, { json, watch }, terminal()));
      const { recordStatusCommand } = await import('../../operate/recorder/command.ts');
      exitWith(await recordStatusCommand(name[0], output));
    },
  );
}

type StatusOptions = { readonly json: boolean; readonly watch: boolean };

async function showStatus(names: readonly string[], { json, watch }: StatusOptions, output: Output): Promise<number> {
  const files = names.filter((name) => /\.ya?ml$/.test(name));
  if (files.length === 0 && names.length < 2) {
    if (watch) {
      const { createLocalSource } = await import('../../operate/watch/sources.ts');
      return watchStatus([createLocalSource(names[0])], output);
    }
    const { statusCommand } = await import('../../operate/status.ts');
    return statusCommand({ resource: names[0], json }, output);
  }
  if (files.length < names.length) {
    const others = names.filter((name) => !files.includes(name));
    output.err(
      `cfha: ${others.join(', ')}: no region file, because its name does not end in .yaml. Without files, name one resource only\n`,
    );
    return 2;
  }
  return showRemoteStatus(files, { json, watch }, output);
}

async function showRemoteStatus(
  files: readonly string[],
  { json, watch }: StatusOptions,
  output: Output,
): Promise<number> {
  const { remoteStatusCommand } = await import('../../operate/observation/remote-status.ts');
  const opened = await Promise.all(files.map((file) => openRegionNodes(file, output)));
  const regions = opened.filter((nodes): nodes is RegionNodes => nodes !== undefined);
  try {
    if (regions.length < files.length) return 2;
    const remote = regions.map(({ region, names, run }) => ({ name: region, nodes: names, run }));
    if (!watch) return await remoteStatusCommand(remote, { json }, output);
    const { createRemoteSource } = await import('../../operate/watch/sources.ts');
    return await watchStatus(remote.map(createRemoteSource), output);
  } finally {
    await Promise.all(regions.map(({ close }) => close()));
  }
}

async function watchStatus(sources: readonly StatusSource[], output: Output): Promise<number> {
  const { openScreen } = await import('../../lib/host/screen.ts');
  const { watchStatusCommand } = await import('../../operate/watch/command.ts');
  const screen = openScreen();
  if (screen !== undefined) return watchStatusCommand(sources, screen);
  output.err('cfha: --watch needs a terminal. For a program: cfha status --json\n');
  return 2;
}
