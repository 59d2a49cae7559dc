// cfha wal prune
import { declareCommand } from '../../declaration.ts';
import { unattendedOptions } from '../../options/job.ts';
import { declareDuration, declareSwitch } from '../../options/values.ts';
import { dataOption, directoryOption } from './options.ts';

export const pruneDeclaration = declareCommand({
  word: 'prune',
  summary: 'Remove old files that no server and no base backup needs; works on the primary only',
  group: 'data',
  target: 'one node',
  effect: 'changes data',
  options: {
    'keep-days': {
      ...declareDuration('keep-days', 'days'),
      describe: 'Minimum age in days of a file to remove; default: from /etc/cfha/wal.conf, otherwise 3',
    },
    directory: directoryOption,
    data: dataOption,
    ...unattendedOptions,
    plan: declareSwitch('Print the files and remove none'),
  },
  check: ({ keepDays = 1 }) =>
    (Number.isInteger(keepDays) && keepDays > 0) || '--keep-days must be a whole number of days, at least 1',
  examples: [['cfha wal prune --plan', 'see the files to remove, and why the other files stay']],
  exitCodes: { 0: 'done, or this node is not the primary', 1: 'failed or refused', 2: 'invalid option' },
  run: async (options, { terminal }) => {
    const { walPruneCommand } = await import('../../../wal/administration.ts');
    return walPruneCommand({ ...options, dryRun: options.plan }, terminal());
  },
});
