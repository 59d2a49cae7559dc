// cfha update
import { parseAddedSettings } from '../../backup/rules/added-settings.ts';
import { declareCommand } from '../declaration.ts';
import { nodeStopOptions, procedureExitCodes, procedureOptions, regionFilePositional } from '../options/shared.ts';
import { declareText } from '../options/values.ts';

export const updateDeclaration = declareCommand({
  word: 'update',
  summary: 'Update the nodes one after the other; with a higher postgres.version, upgrade to that major version',
  group: 'daily',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    ...procedureOptions,
    ...nodeStopOptions,
    command: {
      ...declareText('Shell command that root runs on each node while that node is out of the cluster'),
      defaultDescription: 'none',
    },
    reboot: { type: 'boolean', describe: 'Reboot each node after the command' },
    'switch-back': { type: 'boolean', describe: 'Switch back to the original primary at the end' },
    'dry-run': {
      type: 'boolean',
      conflicts: ['back', 'accept'],
      describe: 'Try the major upgrade on a copy of a standby, while clients keep working',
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
    [
      'cfha update region.yaml --command "dnf -y upgrade" --reboot',
      'the operating system, and the minor version of PostgreSQL',
    ],
    ['cfha update region.yaml --dry-run', 'after raising postgres.version'],
  ],
  exitCodes: procedureExitCodes,
  forPair: {
    takes: ['command', 'reboot', 'switch-back', 'back', 'wait-for-transactions'],
    run: async (options, pair, { terminal }) =>
      (await import('../../sites/remote/update/command.ts')).updatePair(pair, options, terminal()),
  },
  run: async ({ set: settings, ...options }, { terminal }) =>
    (await import('../../update/command.ts')).procedureCommand({ ...options, settings }, terminal()),
});
