import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listTarMembers } from '../../../../bootstrap/source/physical/tar-reader.ts';

const long = `${'d'.repeat(90)}/${'f'.repeat(60)}`;
let folder = '';

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'tar-reader-'));
  mkdirSync(join(folder, 'in', 'd'.repeat(90)), { recursive: true });
  writeFileSync(join(folder, 'in', long), 'x'.repeat(200_000));
  writeFileSync(Buffer.from(join(folder, 'in', 'l\xe9'), 'latin1'), 'latin');
  writeFileSync(join(folder, 'in/sparse'), 'start');
  truncateSync(join(folder, 'in/sparse'), 100_000);
  symlinkSync('/else where', join(folder, 'in/way'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function pack(options: readonly string[]) {
  execFileSync('tar', ['-C', folder, '--sort=name', ...options, '-cf', join(folder, 'out'), 'in']);
}

async function list() {
  const handle = openSync(join(folder, 'out'), 'r');
  const members = await listTarMembers(handle, () => 6).finally(() => closeSync(handle));
  return members.map(({ name, kind, target, bytes, head }) => [name, kind, target, bytes, head?.toString()]);
}

it.each([['-Hgnu'], ['-Hustar'], ['-Hpax'], ['-Hgnu -S'], ['-Hpax -S'], ['-z'], ['-Hpax -J']])(
  'lists what tar %s has packed',
  async (options) => {
    pack(options.split(' '));
    expect(await list()).toEqual([
      ['in/', 'directory', '', 0, undefined],
      [`in/${'d'.repeat(90)}/`, 'directory', '', 0, undefined],
      [`in/${long}`, 'file', '', 200_000, 'xxxxxx'],
      ['in/l\udce9', 'file', '', 5, 'latin'],
      ['in/sparse', 'file', '', 100_000, 'start\0'],
      ['in/way', 'link', '/else where', 0, undefined],
    ]);
  },
);

it.each([
  ['-Hgnu', 100_000],
  ['-z', 300],
])('refuses a file of tar %s that was cut', async (option, bytes) => {
  pack([option]);
  truncateSync(join(folder, 'out'), bytes);
  await expect(list()).rejects.toThrow('it is no complete tar file: unexpected end of data');
});

it('refuses another kind of file', async () => {
  writeFileSync(join(folder, 'out'), 'text '.repeat(500));
  await expect(list()).rejects.toThrow('it is no complete tar file: invalid header');
});
