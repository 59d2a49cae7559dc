// cfha backup
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { jobExitCodes, jobOptions } from '../../job-options.ts';
import { runBackupCommand } from './job.ts';
import { addRestoreCommand, addRestoreRegionCommand } from './restore.ts';

const importBackupCommands = () => import('../../../backup/commands.ts');

/** The `cfha backup` subcommands that have only the shared `jobOptions`. */
const commandsWithoutOwnOptions = [
  {
    name: 'list',
    run: 'listBackups',
    lock: undefined,
    codes: {},
    description: 'Show the backups, and the times that a restore can reach',
  },
  {
    name: 'check',
    run: 'checkBackups',
    lock: 'backup',
    codes: { 3: 'a file is damaged or missing, or the newest backup is too old' },
    description: 'Compare all backups and their WAL with their checksums',
  },
  {
    name: 'prove',
    run: 'proveBackup',
    lock: 'backup',
    codes: {},
    description: 'Restore the newest backup into a temporary server at idle priority, and read all its tables',
  },
  {
    name: 'run',
    run: 'runDueWork',
    lock: 'backup',
    codes: {},
    description: 'Take, check or test-restore a backup if that is due on this node (used by cfha-backup.service)',
  },
] as const;

export function addBackupCommands(program: Argv, context: CommandContext): Argv {
  return program.command('backup', 'Take, check, test and restore base backups', (backup) => {
    addTakeCommand(backup, context);
    addRestoreCommand(backup, context);
    addRestoreRegionCommand(backup, context);
    for (const { name, run, lock, codes, description } of commandsWithoutOwnOptions)
      backup.command(
        name,
        description,
        (command) =>
          command
            .options(jobOptions)
            .example(`$0 backup ${name}`, 'on any node, as root')
            .epilogue(formatExitCodes({ ...jobExitCodes, ...codes })),
        async (options) =>
          runBackupCommand(
            context,
            { ...options, name: `backup ${name}`, lock, confines: name === 'prove' || name === 'run' },
            (await importBackupCommands())[run],
          ),
      );
    return backup.example('$0 backup list', 'on any node, as root').demandCommand(1, 'a command is missing');
  });
}

function addTakeCommand(backup: Argv, context: CommandContext): Argv {
  return backup.command(
    'take',
    'Take a base backup of this node now, and remove expired ones',
    (command) =>
      command
        .option('full', {
          type: 'boolean',
          default: false,
          describe: 'Take a full backup, even if an incremental backup is possible',
        })
        .options(jobOptions)
        .example('$0 backup take --full', 'before an upgrade of the application')
        .epilogue(formatExitCodes(jobExitCodes)),
    async ({ full, ...options }) => {
      const { takeBackup } = await importBackupCommands();
      await runBackupCommand(context, { ...options, name: 'backup take', lock: 'backup' }, (job) =>
        takeBackup(job, { isFull: full, isScheduled: false }),
      );
    },
  );
}
