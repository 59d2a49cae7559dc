// cfha migrate
import { declareCommand } from '../declaration.ts';
import { changeOptions } from '../options/shared.ts';
import { declareSwitch, declareText } from '../options/values.ts';

export const migrateDeclaration = declareCommand({
  word: 'migrate',
  summary: 'Replace the resource agent ocf:heartbeat:pgsql by ocf:custom:cfpgsql, or back, while PostgreSQL runs',
  group: 'build',
  target: 'one node',
  effect: 'changes data',
  positionals: {
    resource: { type: 'string', demandOption: true, describe: 'ID of the PostgreSQL resource (not of its clone)' },
  },
  options: {
    back: declareSwitch('Replace cfpgsql by pgsql'),
    ...changeOptions,
    configuration: { ...declareText('Directory with the CIB files of cfha adopt'), hidden: true },
  },
  examples: [
    ['cfha migrate postgresql --plan', 'see the steps'],
    ['cfha migrate postgresql', 'on one node of the region, as root; asks for confirmation'],
  ],
  exitCodes: {
    0: 'done, or nothing to do',
    1: 'failed; the old agent is in place again, or the message asks you to run the command again',
    2: 'refused; nothing was changed',
  },
  run: async (options, { terminal }) => {
    const { migrateCommand } = await import('../../operate/migrate/command.ts');
    return migrateCommand(options, terminal());
  },
});
