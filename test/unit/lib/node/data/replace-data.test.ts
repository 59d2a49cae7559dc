import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { Argv, Exec, Result } from '../../../../../lib/host/processes/exec.ts';
import { buildDataPaths } from '../../../../../lib/postgres/data/data-directory.ts';
import {
  takeVerifiedBackup,
  createUnfinishedCopy,
  markCopyComplete,
  replaceData,
} from '../../../../../lib/node/data/replace-data.ts';
import { makeRootPlace, makeServicePlace, serviceUser } from '../../../service-user.ts';
import { asRoot } from '../../../skipping.ts';

const user = { name: 'root', uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0, home: '/' };
const success: Result = { code: 0, stdout: '', stderr: '' };
let folder = '';
let programs: string[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'replace-data-'));
  programs = [];
  mkdirSync(join(folder, 'bin'));
  for (const name of ['pg_verifybackup', 'pg_waldump']) writeFileSync(join(folder, 'bin', name), '');
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** Records the programs that run. `answers`: how each of them ends, by its name. */
function replacement(answers: Readonly<Record<string, Result>> = {}) {
  const answer = (argv: Argv): Result => {
    const program = argv.map((word) => basename(word)).find((word) => word.startsWith('pg_')) ?? '';
    programs.push(program);
    return answers[program] ?? success;
  };
  const version = { ...success, stdout: 'pg_controldata (PostgreSQL) 15.5 (Debian 15.5-0+deb12u1)\n' };
  const exec: Exec = ({ argv }) =>
    Promise.resolve(argv.includes('--version') && answers['version'] === undefined ? version : answer(argv));
  const run = (argv: Argv): Promise<Result> => {
    writeFileSync(join(paths.unfinished, 'PG_VERSION'), '15');
    return Promise.resolve(answer(argv));
  };
  const paths = buildDataPaths(join(folder, 'data'));
  return { data: { paths, user, exec, pgctl: join(folder, 'bin', 'pg_ctl') }, run: { run, leftMs: () => 1000 } };
}

it('verifies a base backup before it is named complete', async () => {
  const { data, run } = replacement();
  expect(await takeVerifiedBackup(data, run)).toBeUndefined();
  expect(programs).toEqual(['pg_basebackup', 'pg_verifybackup']);
  expect(existsSync(data.paths.complete)).toBe(false);
  markCopyComplete(data);
  await replaceData(data);
  expect(readdirSync(data.paths.data)).toEqual(['PG_VERSION']);
});

it.each(['pg_basebackup', 'pg_verifybackup'])('removes the copy if %s fails', async (program) => {
  const result = { code: 1, stdout: '', stderr: `${program}: error: "base/5/1249" has size 8192 on disk` };
  const { data, run } = replacement({ [program]: result });
  expect(await takeVerifiedBackup(data, run)).toEqual({ program, result });
  expect(readdirSync(folder)).toEqual(['bin']);
});

it('does not start a copy that it could not verify', async () => {
  rmSync(join(folder, 'bin', 'pg_verifybackup'));
  const { data, run } = replacement();
  await expect(takeVerifiedBackup(data, run)).rejects.toThrow(/pg_verifybackup is missing/);
  expect(programs).toEqual([]);
});

it('verifies the files alone where pg_waldump is missing', async () => {
  rmSync(join(folder, 'bin', 'pg_waldump'));
  const { data, run } = replacement();
  const verified: Argv[] = [];
  const exec: Exec = (call) => {
    if (call.argv.some((word) => word.endsWith('pg_verifybackup'))) verified.push(call.argv);
    return data.exec(call);
  };
  expect(await takeVerifiedBackup({ ...data, exec }, run)).toBeUndefined();
  expect(verified.flat()).toContain('--no-parse-wal');
});

it('copies PostgreSQL 12 without a manifest', async () => {
  const { data, run } = replacement({
    version: success,
    pg_controldata: { ...success, stdout: 'pg_controldata (PostgreSQL) 12.18\n' },
  });
  expect(await takeVerifiedBackup(data, run)).toBeUndefined();
  expect(programs).toEqual(['pg_controldata', 'pg_basebackup']);
});

asRoot.it('gives away no directory of root that the name of the copy is swapped with', async () => {
  const [theirs, victim] = [makeServicePlace(), makeRootPlace()];
  const paths = buildDataPaths(join(theirs, 'data'));
  const swap =
    'my ($name, $victim) = @ARGV; $| = 1; print 1; for (;;) { rmdir $name; unlink $name; symlink $victim, $name }';
  const { uid, gid } = serviceUser;
  const swapper = spawn('perl', ['-e', swap, paths.unfinished, victim], { uid, gid, cwd: '/' });
  await once(swapper.stdout, 'data');
  try {
    for (let n = 0; n < 100 && lstatSync(victim).uid === 0; n++) {
      try {
        createUnfinishedCopy({ paths, user: serviceUser });
      } catch {
        // it was swapped meanwhile
      }
    }
    expect(lstatSync(victim)).toMatchObject({ uid: 0, mode: 0o40755 });
  } finally {
    swapper.kill('SIGKILL');
    await once(swapper, 'exit');
    for (const place of [theirs, victim]) rmSync(place, { recursive: true });
  }
});
