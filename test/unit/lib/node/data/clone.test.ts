import { afterAll, expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Exec } from '../../../../../lib/host/processes/exec.ts';
import {
  addTablespaceMappings,
  parseSourceSize,
  type SourceSize,
} from '../../../../../lib/postgres/data/base-backup.ts';
import { makeData, readData } from '../../postgres/data/pretend-data.ts';
import { runInterrupted } from './interruption.ts';

const { buildDataPaths } = await import('../../../../../lib/postgres/data/data-directory.ts');
const { cloneRoomCall, cloneStepCall, stageCopy } = await import('../../../../../lib/node/data/clone.ts');
const { findRewindObstacle, inspectRoomForCopy, moveTablespacesForRewind, removeReplacedData, replaceData } =
  await import('../../../../../lib/node/data/replace-data.ts');

const top = mkdtempSync(join(tmpdir(), 'cfha-clone-'));
afterAll(() => rmSync(top, { recursive: true }));
const user = { name: 'root', uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0, home: '/' };

/** Answers the calls in this process, where they can be interrupted. */
const exec: Exec = async ({ argv, input = '' }) => {
  const call = [cloneRoomCall, cloneStepCall].find(({ name }) => name === argv[2]);
  const { request } = JSON.parse(input) as { request: unknown };
  const answer = await call?.run(call.request.parse(request) as never, { exec, say: () => undefined });
  return { code: 0, stdout: JSON.stringify({ answer }), stderr: '' };
};

function makeNode() {
  const folder = mkdtempSync(join(top, "a node's "));
  const [data, ssd, wal] = [join(folder, 'data'), join(folder, 'a=ssd'), join(folder, 'wal')];
  makeData(data, 'former', { tablespace: ssd, wal });
  const paths = buildDataPaths(data);
  const replacement = { paths, user, pgctl: '/no/pg_ctl', exec };
  return { data, ssd, wal, paths, replacement };
}

const sourceWith = (location: string, bytes = 1): SourceSize => ({
  bytes: 1,
  tablespaces: [{ oid: '16384', bytes, location: Buffer.from(location).toString('base64') }],
});

it.each(['is kept', 'is displaced'])(
  'completes a replacement after an interruption, while the present data %s',
  async (fate) => {
    for (let most = 0, ended = false; !ended; most++) {
      const { data, ssd, wal, paths, replacement } = makeNode();
      if (fate === 'is displaced') makeData(paths.old, 'earliest', { tablespace: join(ssd, 'cfha-old') });
      makeData(paths.complete, 'new', { tablespace: join(ssd, 'cfha-copying') });
      ended = await runInterrupted(most, () => replaceData(replacement));
      if (existsSync(data)) expect(new Set(readData(data)).size).toBe(1);
      if (existsSync(paths.complete)) await replaceData(replacement);
      expect([readData(data), readlinkSync(`${data}/pg_wal`)]).toEqual([['new', 'new', 'new'], wal]);
      expect(new Set(readData(paths.old))).toEqual(new Set([fate === 'is kept' ? 'former' : 'earliest']));
      await removeReplacedData(replacement);
      expect([readdirSync(ssd), readData(data)]).toEqual([['PG_15_1'], ['new', 'new', 'new']]);
    }
  },
);

it('maps a tablespace to the directory in which this node has it', () => {
  const { data, ssd, paths } = makeNode();
  expect(stageCopy({ data, copy: paths.unfinished, source: sourceWith('/their ssd') })).toEqual([
    `--tablespace-mapping=/their ssd=${ssd.replace('=', '\\=')}/cfha-copying`,
  ]);
});

it('counts the tablespaces that share the file system of the data directory', async () => {
  const { ssd, replacement } = makeNode();
  expect((await inspectRoomForCopy(replacement, sourceWith(ssd))).obstacle).toBeUndefined();
  expect((await inspectRoomForCopy(replacement, sourceWith(ssd, 9e14))).obstacle).toMatch(
    /^99\d{13} bytes are needed next to/,
  );
});

it('passes a path that is not UTF-8 to the program', () => {
  const [program, ...words] = addTablespaceMappings(['printf', '%s|'], ["-T/b\udcfcro's %d", '-T/a\n']);
  expect(spawnSync(program, words).stdout.toString('latin1')).toBe("-T/büro's %d|-T/a\n|");
});

it('gives pg_rewind only a side directory, also after an interruption', async () => {
  for (let most = 0, ended = false; !ended; most++) {
    const { data, ssd, replacement } = makeNode();
    const move = (step: 'beforeRewind' | 'afterRewind') => moveTablespacesForRewind(replacement, step, sourceWith(ssd));
    ended = await runInterrupted(most, () => move('beforeRewind'));
    await move('beforeRewind');
    expect([readlinkSync(`${data}/pg_tblspc/16384`), readData(data)[1]]).toEqual([`${ssd}/cfha-rewinding`, 'former']);
    ended = (await runInterrupted(most, () => move('afterRewind'))) && ended;
    await move('afterRewind');
    expect([readdirSync(ssd), readData(data)[1]]).toEqual([['PG_15_1'], 'former']);
  }
});

it('refuses a new tablespace in place, and a growth without room', async () => {
  const { data, ssd, replacement } = makeNode();
  expect(await findRewindObstacle(replacement, sourceWith(ssd))).toBeUndefined();
  expect(await findRewindObstacle(replacement, sourceWith(ssd, 9e14))).toContain(`bytes are needed in ${ssd}`);
  rmSync(`${data}/pg_tblspc/16384`);
  expect(await findRewindObstacle(replacement, sourceWith('pg_tblspc/16384'))).toContain('inside the data directory');
});

it('reads the answer of a primary, and no other text', () => {
  const parse = (stdout: string) => parseSourceSize({ code: 0, stdout, stderr: '' });
  expect(parse('5|1:2:Lw== 3:0:L2E=\n')).toEqual({
    bytes: 5,
    tablespaces: [
      { oid: '1', bytes: 2, location: 'Lw==' },
      { oid: '3', bytes: 0, location: 'L2E=' },
    ],
  });
  for (const text of ['5|fast', '5|1:$(id):Lw==', '5|1:2:*', '|']) expect(() => parse(text)).toThrow(/did not report/);
});
