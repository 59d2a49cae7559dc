import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { moveArchiveCall, type ArchiveMove } from '../../../../operate/update/archive-folders.ts';

let directory = '';
const add = (...names: string[]) => names.forEach((name) => writeFileSync(`${directory}/${name}`, ''));
const list = () => globSync('**/*', { cwd: directory }).toSorted();
const moveTwice = async (move: ArchiveMove) => {
  for (let run = 0; run < 2; run++)
    await moveArchiveCall.run({ move, directory, stamp: 'now' }, { exec: localExec, say: () => undefined });
};

beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/cfha-archive-`);
  add('cfha-archive.json', 'old', 'lost+found');
});
afterEach(() => rmSync(directory, { recursive: true }));

it('sets an archive aside once, also after an interrupted run', async () => {
  mkdirSync(`${directory}/before-now`);
  renameSync(`${directory}/old`, `${directory}/before-now/old`);
  await moveTwice('setAside');
  add('new');
  await moveTwice('setAside');
  expect(list()).toEqual(['before-now', 'before-now/cfha-archive.json', 'before-now/old', 'lost+found', 'new']);
});

it('keeps the new archive, and returns the former one', async () => {
  await moveTwice('setAside');
  add('cfha-archive.json', 'new');
  await moveTwice('abandon');
  await moveTwice('return');
  await moveTwice('abandon');
  const abandoned = ['abandoned-now', 'abandoned-now/cfha-archive.json', 'abandoned-now/new'];
  expect(list()).toEqual([...abandoned, 'cfha-archive.json', 'lost+found', 'old']);
});
