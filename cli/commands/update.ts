// cfha update and cfha upgrade-postgres. Both run the procedures of update/.
import { parseAddedSettings } from '../../backup/rules/added-settings.ts';
import { declareCommand } from '../declaration.ts';
import { nodeStopOptions, procedureExitCodes, procedureOptions, regionFilePositional } from '../options/shared.ts';
import { declareText } from '../options/values.ts';

const majorUpgradeOptions = {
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
} as const;

export const upgradePostgresDeclaration = declareCommand({
  word: 'upgrade-postgres',
  releasedWord: 'update',
  summary: 'Upgrade the region to the major version of PostgreSQL that its file names, with pg_upgrade',
  group: 'upkeep',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: majorUpgradeOptions,
  examples: [
    ['cfha upgrade-postgres region.yaml --dry-run', 'after raising postgres.version'],
    ['cfha upgrade-postgres region.yaml', 'stop the region, upgrade the data, and start it'],
    ['cfha upgrade-postgres region.yaml --accept', 'after testing the application'],
  ],
  exitCodes: procedureExitCodes,
  note: 'For a minor version, see cfha update. cfha history lists both commands as cfha update.',
  run: async ({ set: settings, ...options }, { terminal }) =>
    (await import('../../update/command.ts')).procedureCommand({ ...options, settings, isMajor: true }, terminal()),
});

export const updateDeclaration = declareCommand({
  word: 'update',
  summary: 'Update the packages of the nodes one after the other, including a minor version of PostgreSQL',
  group: 'daily',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    ...majorUpgradeOptions,
    // Scripts that were written for older releases make a major upgrade with this command.
    'dry-run': { ...majorUpgradeOptions['dry-run'], hidden: true },
    set: { ...majorUpgradeOptions.set, hidden: true },
    accept: { ...majorUpgradeOptions.accept, hidden: true },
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
  note: 'If postgres.version has been raised, this command does the work of cfha upgrade-postgres, and --back undoes that upgrade.',
  forPair: {
    takes: ['command', 'reboot', 'switch-back', 'back', 'accept-loss', 'wait-for-transactions'],
    run: async (options, pair, { terminal }) =>
      (await import('../../sites/remote/update/command.ts')).updatePair(pair, options, terminal()),
  },
  run: async ({ set: settings, ...options }, { terminal }) =>
    (await import('../../update/command.ts')).procedureCommand({ ...options, settings }, terminal()),
});
