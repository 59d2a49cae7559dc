// cfha wal. To start faster, cli/entry.ts runs a valid call of `archive` and `restore` directly. For these two, this
// file gives the help and the usage errors.
import { aheadVariable, compressions } from '../../meta/wal/archive.ts';
import { declareCommand, type Family } from '../declaration.ts';
import { unattendedOptions } from '../options/job.ts';
import { jsonOption } from '../options/shared.ts';
import { declareDuration, declareSwitch, declareText } from '../options/values.ts';

const directoryOption = declareText('Directory of the archive; default: from /etc/cfha/wal.conf');
const dataOption = declareText('Data directory of PostgreSQL; default: from /etc/cfha/wal.conf');

const initDeclaration = declareCommand({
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
    const { walInitCommand } = await import('../../backup/wal/administration.ts');
    return walInitCommand(options, terminal());
  },
});

const statusDeclaration = declareCommand({
  word: 'status',
  summary: 'Show size, gaps and growth of the archive, when its disk will be full, and whether archiving fails',
  group: 'inspect',
  target: 'one node',
  effect: 'reads',
  options: { directory: directoryOption, data: dataOption, json: jsonOption },
  examples: [['cfha wal status', 'as root or as postgres']],
  exitCodes: { 0: 'healthy', 1: 'the archive cannot be read', 3: 'something needs repair' },
  run: async (options, { terminal }) => {
    const { walStatusCommand } = await import('../../backup/wal/administration.ts');
    return walStatusCommand(options, terminal());
  },
});

const pruneDeclaration = declareCommand({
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
    const { walPruneCommand } = await import('../../backup/wal/administration.ts');
    return walPruneCommand({ ...options, dryRun: options.plan }, terminal());
  },
});

const archiveDeclaration = declareCommand({
  word: 'archive',
  summary: 'Copy one WAL file into the archive, completely or not at all; never overwrite a different file',
  group: 'service',
  target: 'node',
  effect: 'changes data',
  positionals: {
    path: { type: 'string', demandOption: true, describe: 'Path of the file: %p' },
    name: { type: 'string', demandOption: true, describe: 'Name of the file: %f' },
  },
  options: {
    directory: directoryOption,
    compression: {
      ...declareText('How a segment is stored; default: from /etc/cfha/wal.conf, or none with --directory'),
      choices: compressions,
    },
  },
  examples: [
    ["archive_command = 'cfha wal archive %p %f'", 'in postgresql.conf'],
    [`archive_command = '${aheadVariable}=on cfha wal archive %p %f'`, 'also archive the segments that wait'],
  ],
  exitCodes: {
    0: 'the file is in the archive and on its disk',
    1: 'the file is not in the archive; PostgreSQL tries again',
  },
  run: async ({ path, name, directory, compression }) => {
    const { runWalFileCommand: runFileCall } = await import('../../backup/wal/file-call.ts');
    return runFileCall({ action: 'archive', arguments: [path, name], directory, compression });
  },
});

const restoreDeclaration = declareCommand({
  word: 'restore',
  summary: 'Copy one WAL file out of the archive, completely or not at all',
  group: 'service',
  target: 'node',
  effect: 'changes data',
  positionals: {
    name: { type: 'string', demandOption: true, describe: 'Name of the file: %f' },
    path: { type: 'string', demandOption: true, describe: 'Path of the copy: %p' },
  },
  options: {
    directory: directoryOption,
    mirror: declareText('On a site of a pair: the local copy of the other site’s archive, which is searched second'),
  },
  examples: [["restore_command = 'cfha wal restore %f %p'", 'in postgresql.conf']],
  exitCodes: {
    0: 'the copy is complete',
    1: 'the archive lacks the file, or a standby cannot read the archive now',
    255: 'the file cannot be read; the recovery must stop',
  },
  run: async ({ name, path, directory, mirror }) => {
    const { runWalFileCommand: runFileCall } = await import('../../backup/wal/file-call.ts');
    return runFileCall({ action: 'restore', arguments: [name, path], directory, mirror });
  },
});

export const walFamily: Family = {
  word: 'wal',
  summary: 'Manage the WAL archive: store, restore, prune and inspect its files',
  group: 'data',
  examples: [['cfha wal status', 'on any node, as root or as postgres']],
  commands: [initDeclaration, statusDeclaration, pruneDeclaration, archiveDeclaration, restoreDeclaration],
};
