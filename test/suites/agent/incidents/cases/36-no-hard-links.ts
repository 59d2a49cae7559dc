// An archive on a file system that makes no hard links: nothing is archived in a way that could overwrite another file.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { archiveFile } from '../../../../../backup/wal/archive.ts';
import { nodeFileSystem } from '../../../../../backup/wal/disk.ts';
import { expect } from '../../../../harness/waiting.ts';
import { first, place, remove } from '../../../../unit/backup/wal/archive-of.ts';
import type { FunctionCase } from '../case.ts';

const refused = (code: string): FunctionCase => ({
  number: 36,
  kind: 4,
  setup: 'function',
  title: `the archive’s file system answers ${code} to a hard link: the segment is refused with that reason`,
  play: () => {
    const at = place();
    const linkSync = (): void => {
      throw Object.assign(new Error(code), { code });
    };
    try {
      const request = { path: join(at.data, first), name: first, directory: at.directory, writer: 'db1.1' };
      const { code: exit, says = '' } = archiveFile(request, { ...nodeFileSystem, linkSync });
      expect(exit === 1 && says.includes('has no hard links'), `exit code ${exit}: ${says}`);
      expect(!readdirSync(at.directory).includes(first), 'a segment is in the archive');
      return Promise.resolve(`Exit code 1: ${says}.`);
    } finally {
      remove(at);
    }
  },
});

export const cases: readonly FunctionCase[] = [refused('EPERM'), refused('EOPNOTSUPP')];
