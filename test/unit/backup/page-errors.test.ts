import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { restoreBackup } from '../../../backup/tools/pgbackrest.ts';
import type { Pgbackrest } from '../../../backup/tools/pgbackrest/catalog.ts';
import { withTemporaryDirectory } from '../../../backup/work-directory.ts';

const backup = { id: '20260101-010000F', repository: 1, endedMs: 0, timeline: 1, end: 2n, bytes: 8192 };
const manifest = `[backup]
backup-lsn-start="0/1"
backup-lsn-stop="0/2"
[backup:target]
[target:file]
pg_data/base/5/16387={"size":8192,"checksum-page":false}
`;

it.each([
  [59, false],
  [60, true],
])(
  'a restore by pgBackRest 2.%d warns of a damaged page; it needs an option to continue: %s',
  async (version, hasOption) => {
    const [words, warnings]: [string[], string[]] = [[], []];
    const program: Pgbackrest = {
      stanza: 'dc1',
      call: 'pgbackrest',
      isVersionFrom: (minor) => Promise.resolve(version >= minor),
      withOutput: () => Promise.reject(new Error('a manifest must not be read at once')),
      readLines: (_, take) => Promise.resolve(manifest.split('\n').forEach(take)),
      attempt: () => Promise.reject(new Error('a restore must not pass over a failure')),
      run: (...given) => {
        words.push(...given);
        return Promise.resolve('');
      },
      warn: (text) => warnings.push(text),
    };
    await withTemporaryDirectory((directory) => {
      writeFileSync(join(directory, 'postgresql.auto.conf'), '');
      return restoreBackup(program, backup, { directory, placeTablespace: () => directory });
    });
    expect(warnings).toEqual([expect.stringContaining('base/5/16387')]);
    expect(words.includes('--no-checksum-page-error')).toBe(hasOption);
  },
);
