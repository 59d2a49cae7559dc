import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';

const module = join(import.meta.dirname, '../../../../lib/host/files/disk.ts');

it('a line for which the room ends leaves nothing of itself in a configuration file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'edit-'));
  const file = join(folder, 'postgresql.auto.conf');
  writeFileSync(file, "work_mem = '8MB'\n");
  const script = `import { editInPlace } from ${JSON.stringify(module)};
    editInPlace(process.argv[1], ({ append }) => append("synchronous_standby_names = 'db2'\\n"));`;
  const { stderr } = spawnSync('prlimit', ['--fsize=30', process.execPath, '--eval', script, file]);
  const text = readFileSync(file, 'utf8');
  rmSync(folder, { recursive: true });
  expect(stderr.toString()).toContain('EFBIG');
  expect(text).toBe("work_mem = '8MB'\n");
});
