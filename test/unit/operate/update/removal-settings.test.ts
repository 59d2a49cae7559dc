import { afterAll, expect, test } from '@jest/globals';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { barStandbyCall, disableLinesCall } from '../../../../operate/update/lifecycle/removal/settings-files.ts';

const data = mkdtempSync(`${tmpdir()}/cfha-removal-`);
const config = `${data}/postgresql.conf`;
const tools = { exec: createSpawnExec(), say: () => undefined };
afterAll(() => rmSync(data, { recursive: true }));

test('a disabled line stays as a comment, once, and all other bytes stay', async () => {
  writeFileSync(config, '# caf\xe9\n  Archive_Mode = on\r\narchive_mode_of_mine.x = 1\narchive_mode=on', 'latin1');
  const request = { files: [config, `${data}/missing`], patterns: ['archive_mode[\\s=]'] };
  await disableLinesCall.run(request, tools);
  await disableLinesCall.run(request, tools);
  expect(readFileSync(config, 'latin1')).toBe(
    '# caf\xe9\n# cfha remove:   Archive_Mode = on\r\narchive_mode_of_mine.x = 1\n# cfha remove: archive_mode=on',
  );
});

test('a standby gets one barrier, unless it has no data', async () => {
  writeFileSync(config, 'port = 5432');
  await barStandbyCall.run({ data, config }, tools);
  expect(existsSync(`${data}/standby.signal`)).toBe(false);
  writeFileSync(`${data}/PG_VERSION`, '15\n');
  await barStandbyCall.run({ data, config }, tools);
  await barStandbyCall.run({ data, config }, tools);
  expect(readFileSync(config, 'utf8')).toMatch(/^port = 5432\ninclude 'outdated copy.*\n$/);
  expect(existsSync(`${data}/standby.signal`)).toBe(true);
});
