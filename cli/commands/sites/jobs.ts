// cfha sites archive-wal, check-start, …: the jobs that systemd units, cron and archive_command run. Each job replaces
// one of Red Hat's `pgsql-*` scripts. The first site is normally the primary, and the second site its standby. A
// failback makes the first site the primary again after a failover.
import { declareCommand, type Command } from '../../declaration.ts';
import { configOption, siteChangeOptions } from './config-option.ts';

const jobs = {
  'check-start':
    'Start PostgreSQL at boot, unless the other site has taken over; without witnesses, only on the first site',
  'check-access': 'Open PostgreSQL’s port to clients at boot of the second site, if it is the primary',
  'check-promote': 'Check the first site from the second; after too many failed checks, promote the second site',
  'standby-initialize': 'Replace the data of the second site by a base backup of the first site, and start replication',
  'standby-release':
    'Failback, step 1, on the second site: block clients, stop PostgreSQL, and send the data to the first site',
  'primary-initialize': 'Failback, step 2, on the first site: restore the received data and start PostgreSQL',
} as const;

/** Every job accepts the arguments of archive-wal. */
const jobOptions = {
  path: { type: 'string', hidden: true },
  name: { type: 'string', hidden: true },
  ...siteChangeOptions,
} as const;

function declareJob(word: string, summary: string): Command {
  return declareCommand({
    word,
    summary,
    group: 'service',
    target: 'site',
    effect: 'changes data',
    options: jobOptions,
    examples: [[`cfha sites ${word}`, 'the call in the unit or in cron']],
    run: async ({ path, name, ...options }, { terminal }) => {
      const { jobCommand } = await import('../../../sites/host-commands.ts');
      return jobCommand(word, { ...options, rest: [path, name].flatMap((argument) => argument ?? []) }, terminal());
    },
  });
}

export const jobDeclarations: readonly Command[] = [
  {
    ...declareJob('archive-wal', 'Copy a WAL file into this site’s archive (archive_command of both sites)'),
    positionals: {
      path: { type: 'string', describe: 'Path of the file: %p' },
      name: { type: 'string', describe: 'Name of the file: %f' },
    },
    options: { config: configOption },
    examples: [['cfha sites archive-wal %p %f', 'the call in archive_command']],
  },
  ...Object.entries(jobs).map(([word, summary]) => declareJob(word, summary)),
];
