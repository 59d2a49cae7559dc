// Real processes: a shell that bears the server's name, in a directory that stands for the data directory.
import { spawn } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import {
  findProcess,
  listServerProcesses,
  readCommandLine,
  type Process,
} from '../../../../../lib/host/processes/processes.ts';
import { findPostmaster, shutDown } from '../../../../../lib/postgres/server/shutdown.ts';

let data: string;
const server = () => ({ data, uid: process.geteuid?.(), programs: data });

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'cfha-shutdown-'));
  copyFileSync('/bin/bash', join(data, 'postgres'));
});

afterEach(() => {
  for (const { pid } of listServerProcesses(server())) process.kill(pid, 'SIGKILL');
  rmSync(data, { recursive: true });
});

/**
 * A postmaster that ends only at SIGINT, and a child that runs the shell commands in `child`. These print a line when the child is ready for
 * signals. With `set -m` the child does not ignore SIGQUIT.
 */
async function serverWithChild(child: string): Promise<Process> {
  const server = spawn(
    join(data, 'postgres'),
    ['-c', `set -m; trap 'exit 0' INT; ./postgres -c "${child}" </dev/null & while :; do read -t 0.05; done`],
    { cwd: data, stdio: ['pipe', 'pipe', 'ignore'] },
  );
  await new Promise((resolve) => server.stdout.once('data', resolve));
  const found = findProcess(server.pid ?? 0);
  if (found === undefined) throw new Error('it has not started');
  return found;
}

test('it waits for the last child, because the logger outlives its postmaster by a moment', async () => {
  const postmaster = await serverWithChild('echo; sleep 0.5; :');

  expect(await shutDown(postmaster, server(), { fastMs: 10_000, killMs: 20_000 })).toBe('fast');

  expect(listServerProcesses(server())).toEqual([]);
  expect(findPostmaster(server(), undefined)).toBeUndefined();
});

test('a child that outlives its postmaster receives SIGQUIT', async () => {
  const postmaster = await serverWithChild("trap 'exit 2' QUIT; echo; while :; do sleep 0.05; done");

  expect(await shutDown(postmaster, server(), { fastMs: 300, killMs: 20_000 })).toBe('immediate');

  expect(listServerProcesses(server())).toEqual([]);
});

test('a child that outlives its postmaster and ignores SIGQUIT is killed', async () => {
  const postmaster = await serverWithChild("trap '' QUIT; echo; while :; do sleep 0.05; done");

  expect(await shutDown(postmaster, server(), { fastMs: 300, killMs: 600 })).toBe('killed');

  expect(listServerProcesses(server())).toEqual([]);
});

test.each([
  ['the logger waits for the end of its pipe', '(sleep 100 2>&1 &) | (exec -a "postgres: logger" ./postgres -c read)'],
  ['the archiver waits for its exit', `exec -a "postgres: archiver" ./postgres -c 'sleep 100; :'`],
])('a command that hangs after the end of the postmaster is killed: %s', async (_, script) => {
  writeFileSync(join(data, 'child.sh'), `${script} &`);
  const postmaster = await serverWithChild('echo; . ./child.sh');
  const hasChild = () => listServerProcesses(server()).some((one) => readCommandLine(one).startsWith('postgres: '));
  while (!hasChild()) await sleep(20);

  expect(await shutDown(postmaster, server(), { fastMs: 80_000, killMs: 81_000 })).toBe('fast');
});
