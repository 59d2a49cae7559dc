// A user fills a file system on which root replaces a file.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmdirSync } from 'node:fs';
import { replaceFile } from '../../../lib/host/files/disk.ts';
import { expectThat, type Case } from './server/case.ts';

export const fullDiskCase: Case = {
  name: 'a file is not replaced by a part of its text on a nearly full disk',
  run: async () => {
    const folder = mkdtempSync('/var/tmp/hostile-');
    const replace = (text: string) => replaceFile(`${folder}/file`, text, { uid: 0, gid: 0, mode: 0o600 });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'tmpfs', folder]);
    try {
      replace('former');
      const error = await Promise.resolve('x'.repeat(300_000)).then(replace).catch(String);
      expectThat(
        String(error).includes('ENOSPC') && readFileSync(`${folder}/file`, 'utf8') === 'former',
        'the file was replaced',
      );
    } finally {
      execFileSync('umount', [folder]);
      rmdirSync(folder);
    }
  },
};
