import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { swapCall } from '../../../../operate/update/directories.ts';

let root = '';
const check = async (from: string, to: string) =>
  swapCall.run(
    { step: 'check', from: `${root}/${from}`, to: `${root}/${to}`, stamp: 'now' },
    { exec: localExec, say: () => undefined },
  );

beforeEach(() => {
  root = mkdtempSync(`${tmpdir()}/cfha-swap-`);
  mkdirSync(`${root}/15/data/pg_tblspc`, { recursive: true });
  writeFileSync(`${root}/15/data/PG_VERSION`, '15\n');
});
afterEach(() => rmSync(root, { recursive: true }));

it('accepts the same path, a new one, and an empty directory for the new data', async () => {
  mkdirSync(`${root}/17/data`, { recursive: true });
  for (const to of ['15/data', '16/data', '17/data']) await expect(check('15/data', to)).resolves.toBeUndefined();
});

it('refuses a data directory that is a link', async () => {
  symlinkSync(`${root}/15/data`, `${root}/data`);
  await expect(check('data', 'data')).rejects.toThrow('is a link');
});

it('refuses a new path that has files', async () => {
  mkdirSync(`${root}/17/data`, { recursive: true });
  writeFileSync(`${root}/17/data/PG_VERSION`, '17\n');
  await expect(check('15/data', '17/data')).rejects.toThrow('17/data exists. Move it away');
});
