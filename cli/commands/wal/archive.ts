// cfha wal archive and restore. To start faster, cli/entry.ts runs a valid call directly. This file gives the help and
// the usage errors.
import { aheadVariable, compressions } from '../../../meta/wal/archive.ts';
import { declareCommand } from '../../declaration.ts';
import { declareText } from '../../options/values.ts';
import { directoryOption } from './options.ts';

export const archiveDeclaration = declareCommand({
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
    const { runWalFileCommand: runFileCall } = await import('../../../wal/file-call.ts');
    return runFileCall({ action: 'archive', arguments: [path, name], directory, compression });
  },
});

export const restoreDeclaration = declareCommand({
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
    const { runWalFileCommand: runFileCall } = await import('../../../wal/file-call.ts');
    return runFileCall({ action: 'restore', arguments: [name, path], directory, mirror });
  },
});
