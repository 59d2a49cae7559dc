// cfha wal
import type { Family } from '../../declaration.ts';
import { archiveDeclaration, restoreDeclaration } from './archive.ts';
import { initDeclaration } from './init.ts';
import { pruneDeclaration } from './prune.ts';
import { statusDeclaration } from './status.ts';

export const walFamily: Family = {
  word: 'wal',
  summary: 'Manage the WAL archive: store, restore, prune and inspect its files',
  group: 'data',
  examples: [['cfha wal status', 'on any node, as root or as postgres']],
  commands: [initDeclaration, statusDeclaration, pruneDeclaration, archiveDeclaration, restoreDeclaration],
};
