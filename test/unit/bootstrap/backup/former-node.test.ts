import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { withdrawAccessArgv } from '../../../../region/repository/repository.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-former-node-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('leaves a former node the key of former backups, but no secret key for S3', () => {
  const config = join(folder, 'pgbackrest.conf');
  const [program, ...words] = withdrawAccessArgv(config);
  expect(() => execFileSync(program, words)).not.toThrow();
  writeFileSync(config, 'repo1-s3-key-secret=s3\nrepo1-cipher-pass=present\n');
  writeFileSync(`${config}.until-20270101T000000Z`, 'repo1-s3-key-secret=s3\nrepo1-cipher-pass=former\n');
  execFileSync(program, words);
  expect(readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'))).toEqual([
    'repo1-cipher-pass=former\n',
  ]);
});
