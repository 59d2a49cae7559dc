// cfha sites import and cfha sites migrate. These commands replace Red Hat's `pgsql-*` failover scripts for CloudForms
// by cfha.
import { declareCommand } from '../../declaration.ts';
import { declareSwitch } from '../../options/values.ts';
import { siteChangeOptions } from './config-option.ts';

export const importDeclaration = declareCommand({
  word: 'import',
  summary: 'Convert the settings of Red Hat’s pgsql-* scripts to a global.yaml, and print it',
  group: 'build',
  target: 'site',
  effect: 'reads',
  positionals: { file: { type: 'string', default: '/etc/sysconfig/pgsql-replication', describe: 'File to convert' } },
  examples: [['cfha sites import >/etc/cfha/global.yaml', 'on a host with those scripts, as root']],
  exitCodes: { 0: 'printed', 2: 'the file cannot be read' },
  run: async ({ file }, { terminal }) => {
    const { importCommand } = await import('../../../sites/config/import-command.ts');
    return importCommand(file, terminal());
  },
});

export const migrateDeclaration = declareCommand({
  word: 'migrate',
  summary: 'Replace Red Hat’s pgsql-* failover scripts by cfha on both sites, or back, while clients write',
  group: 'build',
  target: 'site',
  effect: 'changes data',
  options: {
    ...siteChangeOptions,
    release: declareSwitch('Remove cfha, and put the scripts back'),
    json: declareSwitch('Print the steps and the problems as JSON'),
  },
  examples: [
    ['cfha sites migrate --plan', 'on the second site, as root: see the steps'],
    ['cfha sites migrate', 'after cfha sites install on the witnesses'],
    ['cfha sites migrate --release', 'return to the scripts'],
  ],
  exitCodes: {
    0: 'done, or nothing to do',
    1: 'failed; run the command again, or with --release',
    2: 'refused; nothing was changed',
  },
  run: async ({ release, plan, yes, json, config }, { terminal }) => {
    const { migrateCommand } = await import('../../../sites/migration/command.ts');
    return migrateCommand({ release, plan, yes, json, config }, terminal());
  },
});

export const migrateStepDeclaration = declareCommand({
  word: 'migrate-step',
  summary: 'Perform one step of cfha sites migrate on the first site, for the second site',
  group: 'internal',
  target: 'site',
  effect: 'changes data',
  options: { step: { type: 'string', requiresArg: true, demandOption: true } },
  run: async ({ step }, { terminal }) => {
    const { migrationStepCommand } = await import('../../../sites/migration/command.ts');
    return migrationStepCommand(step, terminal());
  },
});
