// A voter tests on request whether it can write its record.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, expect, it } from '@jest/globals';
import { createRecordTest } from '../../../../sites/lease/record-test.ts';

const folder = mkdtempSync(`${tmpdir()}/cfha-voter-`);
afterAll(() => rmSync(folder, { recursive: true }));

it('confirms a write, leaves no file, and grants no ordinary read', async () => {
  writeFileSync(`${folder}/good`, '');
  const ask = createRecordTest(`${folder}/good`, () => undefined);
  let works = false;
  for (let n = 0; n < 20 && !works; n++) works = await ask('can you record');
  expect([works, await ask(''), readdirSync(folder)]).toEqual([true, false, ['good']]);
});

it('denies a write that fails, and tells that it knows the test', async () => {
  writeFileSync(`${folder}/bad`, '');
  mkdirSync(`${folder}/bad.test`);
  const ask = createRecordTest(`${folder}/bad`, () => undefined);
  expect([await ask('can you record'), await ask('do you test records')]).toEqual([false, true]);
});
