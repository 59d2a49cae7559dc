// cfha sites. The former name `cfha global` stays valid: systemd units, crontabs and archive_command on installed hosts still use that
// name.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { addSitesBootstrapCommand } from '../bootstrap.ts';
import { addSiteArchiveCommand } from './archive/command.ts';
import { addFailoverCommand } from './failover.ts';
import { addImportCommand, addMigrateCommand } from './import.ts';
import { addInstallCommand } from './install.ts';
import { addJobCommands } from './jobs.ts';
import { addOtherSiteCommands } from './partner-calls.ts';
import { addRejoinCommand } from './rejoin.ts';
import { addRemoveCommand } from './remove.ts';
import { addServiceCommands } from './services.ts';
import { addStatusCommand } from './status.ts';
import { addSwitchoverCommand } from './switchover.ts';
import { addVerifyCommand } from './verify.ts';
import { addWitnessCommands } from './witness-secret.ts';

const sitesCommands = [
  addSitesBootstrapCommand,
  ...[addStatusCommand, addSwitchoverCommand, addFailoverCommand, addRejoinCommand, addVerifyCommand],
  ...[addImportCommand, addMigrateCommand, addInstallCommand, addWitnessCommands, addRemoveCommand],
  ...[addSiteArchiveCommand, addJobCommands, addServiceCommands, addOtherSiteCommands],
];

export function addSitesCommands(program: Argv, context: CommandContext): Argv {
  return program.command(['sites', 'global'], 'Manage a pair of sites without a cluster manager', (sites) =>
    sitesCommands
      .reduce((all, add) => add(all, context), sites)
      .option('config', {
        type: 'string',
        requiresArg: true,
        default: '/etc/cfha/global.yaml',
        describe: 'File that describes the pair',
      })
      .example('$0 sites bootstrap sites.yaml', 'on an administrator’s host: build a pair from bare servers')
      .example('$0 sites import > /etc/cfha/global.yaml', 'convert /etc/sysconfig/pgsql-replication')
      .example('$0 sites install', 'on the witnesses, then on the second site, then on the first')
      .example('$0 sites status', 'on any host with the file: the state and the next step')
      .example(
        '$0 sites rejoin',
        'on a site that is up again; to make that site the primary, run cfha sites switchover',
      )
      .epilogue('For the configuration file, the jobs and the automatic failover, see docs/sites.md')
      .demandCommand(1, 'a command is missing'),
  );
}
