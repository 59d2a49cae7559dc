import { afterAll, expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Argv, Result } from '../../../../../lib/host/processes/exec.ts';
import { formatSourceSize, parseSourceSize, type SourceSize } from '../../../../../lib/postgres/data/base-backup.ts';
import { cloneScripts, volumeScriptArgv } from '../../../../../lib/postgres/data/clone-script.ts';
import { buildDataPaths } from '../../../../../lib/postgres/data/data-directory.ts';
import { inspectRoomForCopy, removeReplacedData, replaceData } from '../../../../../lib/postgres/data/replace-data.ts';
import { makeData, readData, write } from './pretend-data.ts';

const top = mkdtempSync(join(tmpdir(), 'cfha-clone-'));
afterAll(() => rmSync(top, { recursive: true }));
const manyProcessesMs = 600_000;
const user = { name: 'root', uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0, home: '/' };

function run([program, ...args]: Argv, env = {}): Result {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', env: { ...process.env, ...env } });
  return { code: status ?? undefined, stdout, stderr };
}

function makeNode() {
  const folder = mkdtempSync(join(top, "a node's "));
  const [data, ssd, wal] = [join(folder, 'data'), join(folder, 'a=ssd'), join(folder, 'wal')];
  makeData(data, 'former', { tablespace: ssd, wal });
  const paths = buildDataPaths(data);
  const runScript = (argv: Argv) => Promise.resolve(run(argv));
  const replacement = {
    paths,
    user,
    pgctl: '/no/pg_ctl',
    exec: () => Promise.reject(new Error('no program')),
    runScript,
  };
  return { folder, data, ssd, wal, paths, replacement };
}

const sourceWith = (location: string, bytes = 1): SourceSize => ({
  bytes: 1,
  tablespaces: [{ oid: '16384', bytes, location: Buffer.from(location).toString('base64') }],
});

/** Returns a runner whose programs end like killed ones after `renames` renames. */
function interrupting(count: string, renames: number): (argv: Argv) => Promise<Result> {
  write(count, '');
  const faults = `sync() { :; }; mv() { command mv "$@"; echo >>"$COUNT"; [ "$(wc -l <"$COUNT")" -lt ${renames} ] || exit 99; }\n`;
  return ([sh, options = '', script = '', ...words]) =>
    Promise.resolve(run([sh, options, faults + script, ...words], { COUNT: count }));
}

it.each(['is kept', 'is displaced'])(
  'completes a replacement after an interruption, while the present data %s',
  async (fate) => {
    for (let renames = 1, ended = false; !ended; renames += fate === 'is kept' ? 2 : 5) {
      const { folder, data, ssd, wal, paths, replacement } = makeNode();
      if (fate === 'is displaced') makeData(paths.old, 'earliest', { tablespace: join(ssd, 'cfha-old') });
      makeData(paths.complete, 'new', { tablespace: join(ssd, 'cfha-copying') });
      const runScript = interrupting(join(folder, 'renames'), renames);
      ended = await replaceData({ ...replacement, runScript }).then(
        () => true,
        () => false,
      );
      expect(existsSync(data)).toBe(ended);
      if (!ended) await replaceData(replacement);
      expect([readData(data), readlinkSync(`${data}/pg_wal`)]).toEqual([['new', 'new', 'new'], wal]);
      expect(new Set(readData(paths.old))).toEqual(new Set([fate === 'is kept' ? 'former' : 'earliest']));
      await removeReplacedData(replacement);
      expect([readdirSync(ssd), readData(data)]).toEqual([['PG_15_1'], ['new', 'new', 'new']]);
    }
  },
  manyProcessesMs,
);

it(
  'maps a tablespace to the directory in which this node has it',
  () => {
    const { data, ssd, paths } = makeNode();
    const argv = volumeScriptArgv(cloneScripts.take, {
      data,
      copy: paths.unfinished,
      source: sourceWith('/their ssd'),
    });
    expect(run([...argv, 'printf', '%s']).stdout).toBe(
      `--tablespace-mapping=/their ssd=${ssd.replace('=', '\\=')}/cfha-copying`,
    );
  },
  manyProcessesMs,
);

it(
  'counts the tablespaces that share the file system of the data directory',
  async () => {
    const { ssd, replacement } = makeNode();
    expect((await inspectRoomForCopy(replacement, sourceWith(ssd))).obstacle).toBeUndefined();
    expect((await inspectRoomForCopy(replacement, sourceWith(ssd, 9e14))).obstacle).toMatch(
      /^99\d{13} bytes are needed next to/,
    );
  },
  manyProcessesMs,
);

it('reads the answer of a primary, and no other text', () => {
  const parse = (stdout: string) => parseSourceSize({ code: 0, stdout, stderr: '' });
  expect(formatSourceSize(parse('5|1:2:Lw== 3:0:L2E=\n'))).toBe('5|1:2:Lw== 3:0:L2E=');
  for (const text of ['5|fast', '5|1:$(id):Lw==', '5|1:2:*', '|']) expect(() => parse(text)).toThrow(/did not report/);
});
