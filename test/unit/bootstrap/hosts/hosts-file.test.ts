import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { moveHostName } from '../../../../bootstrap/hosts/hosts-file.ts';
import { editSystemFile } from '../../../../lib/host/system-files/foreign-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-hosts-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('moves one name in /etc/hosts, and keeps everything else', () => {
  const file = join(folder, 'hosts');
  const others = '# db1\nfd00::1\tdb1\n10.0.0.10  db10 # not db1\n';
  writeFileSync(file, `${others}10.0.0.1 DB1 www # rack 2\n10.0.0.2 db1`);
  editSystemFile(file, (text) => moveHostName(text, { address: '10.0.0.9', name: 'db1' }));
  expect(readFileSync(file, 'utf8')).toBe(`${others}10.0.0.1 www # rack 2\n10.0.0.9 db1\n`);
});
