import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { ensureInstallation, findInstallation } from '../../harness/postgres/installations.ts';
import { Skip } from '../../harness/suite/skip.ts';

const root = mkdtempSync(join(tmpdir(), 'installations-'));
afterAll(() => rmSync(root, { recursive: true }));

const programs = join(root, 'programs');
mkdirSync(join(root, 'debian/15/bin'), { recursive: true });
writeFileSync(join(root, 'debian/15/bin/postgres'), '');
mkdirSync(programs);
writeFileSync(join(programs, 'micromamba'), '');
chmodSync(join(programs, 'micromamba'), 0o755);

const debian = join(root, 'debian');

test('Debian’s programs come first, then those that micromamba can install', () => {
  expect(findInstallation(15, { debian, path: programs })).toEqual({ source: 'debian', bin: `${debian}/15/bin` });
  expect(findInstallation(17, { debian, path: `/nowhere:${programs}` })).toMatchObject({
    source: 'conda-forge',
    micromamba: `${programs}/micromamba`,
  });
});

test('without either, the case is skipped with the remedy', async () => {
  const installing = ensureInstallation(13, undefined, { debian, path: '/nowhere' });
  await expect(installing).rejects.toBeInstanceOf(Skip);
  await expect(installing).rejects.toThrow('needs PostgreSQL 13: put micromamba on PATH');
});
