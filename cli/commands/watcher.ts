// cfha watcher
import type { Argv } from 'yargs';
import { defaultStorageLimitSeconds, minStorageLimitSeconds } from '../../meta/watcher.ts';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';
import { declareDuration } from '../option-values.ts';

export function addWatcherCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'watcher',
    'Start a failover at once if the primary dies or freezes, or its machine is off (used by cfha-watcher.service)',
    (command) =>
      command
        .option('resource', {
          type: 'string',
          requiresArg: true,
          describe:
            'ID of the PostgreSQL resource; with this option the watcher also answers Pacemaker’s monitors of a healthy server',
        })
        .option('report-only', {
          type: 'boolean',
          default: false,
          describe:
            'Kill no frozen server, and skip no fencing delay. The guards against suspended machines still act, and so does a given --storage-limit',
        })
        .option('power-on', {
          type: 'boolean',
          default: false,
          describe: 'Switch a machine on after its fencing, for fence devices with pcmk_reboot_action=off',
        })
        .option('storage-limit', {
          ...declareDuration('storage-limit', 'seconds'),
          describe: 'Fence a primary whose storage makes no progress for this many seconds; 0: never',
          defaultDescription: `${defaultStorageLimitSeconds}; 0 with --report-only`,
        })
        .option('install', {
          type: 'boolean',
          describe:
            'Start the measurements for cfha status on this node: restart the watcher, or install a service that only measures',
        })
        .option('measure-only', {
          type: 'boolean',
          conflicts: 'install',
          describe: 'Only measure, and never act (used by cfha-measure.service)',
        })
        .option('storage-guard', { type: 'boolean', default: false, hidden: true })
        .check(
          ({ 'storage-limit': limit = 0 }) =>
            limit === 0 ||
            (Number.isInteger(limit) && limit >= minStorageLimitSeconds) ||
            `--storage-limit must be 0, or a whole number of at least ${minStorageLimitSeconds}`,
        )
        .example('$0 watcher', 'as root on each node; cfha bootstrap installs the unit')
        .epilogue(
          formatExitCodes({
            0: 'installed, or ended by a signal',
            1: 'not run as root, or not installed',
            3: 'with --measure-only: the watcher has taken over',
          }),
        ),
    async ({
      resource,
      reportOnly,
      powerOn,
      storageGuard,
      install,
      measureOnly,
      storageLimit = reportOnly ? 0 : defaultStorageLimitSeconds,
    }) => {
      const { installMeasurements, runMeasurements } = await import('../../operate/measurements/service.ts');
      if (install === true) return exitWith(await installMeasurements(resource, output));
      if (measureOnly === true) return exitWith(await runMeasurements(resource, output));
      const { runWatcher } = await import('../../operate/watcher/command.ts');
      exitWith(await runWatcher({ resource, reportOnly, powerOn, storageLimit, storageGuard }, output));
    },
  );
}
