// cfha wal init
import { declareCommand } from '../../declaration.ts';
import { unattendedOptions } from '../../options/job.ts';
import { dataOption, directoryOption } from './options.ts';

export const initDeclaration = declareCommand({
  word: 'init',
  summary:
    'Mark a directory as the WAL archive of one database cluster; files are archived only into a marked directory',
  group: 'build',
  target: 'one node',
  effect: 'changes data',
  options: { directory: directoryOption, data: dataOption, ...unattendedOptions },
  examples: [['cfha wal init --directory /srv/wal --data /var/lib/postgresql/15/main', 'once, on one node']],
  exitCodes: {
    0: 'the directory is the archive of that database cluster',
    1: 'the directory could not be marked, or is the archive of another database cluster',
  },
  run: async (options, { terminal }) => {
    const { walInitCommand } = await import('../../../wal/administration.ts');
    return walInitCommand(options, terminal());
  },
});
