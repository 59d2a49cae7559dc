// cfha sites archive-wal, check-start, …: the jobs that systemd units, cron and archive_command run. Each job replaces one of Red Hat's
// `pgsql-*` scripts. The first site is normally the primary, and the second site its standby. A failback makes the first site the primary
// again after a failover.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { getConfigOption } from './config-option.ts';

const jobs = {
  'archive-wal [path] [name]': 'Copy a WAL file into this site’s archive (archive_command of both sites)',
  'check-start': 'Start PostgreSQL at boot of the first site, unless the second site is the primary',
  'check-access': 'Open PostgreSQL’s port to clients at boot of the second site, if it is the primary',
  'check-promote': 'Check the first site from the second; after too many failed checks, promote the second site',
  'standby-initialize': 'Replace the data of the second site by a base backup of the first site, and start replication',
  'standby-release':
    'Failback, step 1, on the second site: block clients, stop PostgreSQL, and send the data to the first site',
  'primary-initialize': 'Failback, step 2, on the first site: restore the received data and start PostgreSQL',
} as const;

export function addJobCommands(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return Object.entries(jobs).reduce(
    (all, [name, description]) =>
      all.command(
        name,
        description,
        (command) =>
          declareTextArguments(command).example(
            `$0 sites ${name}`,
            'the call in the unit, in cron or in archive_command',
          ),
        async ({ path, name: file, ...options }) => {
          const { jobCommand } = await import('../../../sites/host-commands.ts');
          const rest = [path, file].flatMap((argument) => argument ?? []);
          exitWith(await jobCommand(name.split(' ')[0] ?? '', { config: getConfigOption(options), rest }, terminal()));
        },
      ),
    sites,
  );
}

/** Declares the arguments `path` and `name` as strings, because yargs would parse the name of a WAL file as a number. */
const declareTextArguments = (command: Argv) =>
  command.positional('path', { type: 'string' }).positional('name', { type: 'string' });
