// cfha update and cfha upgrade-postgres. Both run the procedures of operate/update/.
import { parseAddedSettings } from '../../backup/rules/added-settings.ts';
import { declareCommand } from '../declaration.ts';
import {
  changeOptions,
  lossOptions,
  nodeStopOptions,
  procedureExitCodes,
  procedureOptions,
  regionFilePositional,
} from '../options/shared.ts';
import { declareText } from '../options/values.ts';

export const upgradePostgresDeclaration = declareCommand({
  word: 'upgrade-postgres',
  summary: 'Upgrade the region to the major version of PostgreSQL that its file names, with pg_upgrade',
  group: 'upkeep',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    ...procedureOptions,
    ...nodeStopOptions,
    'dry-run': {
      type: 'boolean',
      conflicts: ['back', 'accept'],
      describe: 'Try the upgrade on a copy of a standby, while clients keep working',
    },
    set: {
      ...declareText('NAME=VALUE: a setting of PostgreSQL for the servers that pg_upgrade starts; may be repeated'),
      array: true,
      nargs: 1,
      coerce: parseAddedSettings,
      conflicts: ['back', 'accept'],
    },
  },
  examples: [
    ['cfha upgrade-postgres region.yaml --dry-run', 'after raising postgres.version'],
    ['cfha upgrade-postgres region.yaml', 'stop the region, upgrade the data, and start it'],
    ['cfha upgrade-postgres region.yaml --accept', 'after testing the application'],
  ],
  exitCodes: procedureExitCodes,
  note: 'For a minor version, see cfha update.',
  run: async ({ set: settings, ...options }, { terminal }) =>
    (await import('../../operate/update/command.ts')).procedureCommand(
      { ...options, settings, isMajor: true },
      terminal(),
    ),
});

export const updateDeclaration = declareCommand({
  word: 'update',
  summary: 'Update the packages of the nodes one after the other, including a minor version of PostgreSQL',
  group: 'daily',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    ...lossOptions,
    ...changeOptions,
    ...nodeStopOptions,
    back: { type: 'boolean', describe: 'Abandon an unfinished update; changes of packages are not undone' },
    command: {
      ...declareText('Shell command that root runs on each node while that node is out of the cluster'),
      defaultDescription: 'none',
    },
    reboot: { type: 'boolean', describe: 'Reboot each node after the command' },
    'switch-back': { type: 'boolean', describe: 'Switch back to the original primary at the end' },
  },
  examples: [
    [
      'cfha update region.yaml --command "dnf -y upgrade" --reboot',
      'the operating system, and the minor version of PostgreSQL',
    ],
  ],
  exitCodes: procedureExitCodes,
  note: 'For a major version, see cfha upgrade-postgres.',
  forPair: {
    takes: ['command', 'reboot', 'switch-back', 'back', 'accept-loss', 'wait-for-transactions'],
    run: async (options, pair, { terminal }) =>
      (await import('../../sites/remote/update/command.ts')).updatePair(pair, options, terminal()),
  },
  run: async (options, { terminal }) =>
    (await import('../../operate/update/command.ts')).procedureCommand(options, terminal()),
});
