import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

const input = readFileSync(join(import.meta.dirname, '../../../scripts/require-apt'));
const unprivileged = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

test.each([
  ['without apt', ['sudo'], 2, /^This machine has no apt: .*: git rpm\n$/],
  ['without root and sudo', ['apt-get'], 2, /^Packages are missing.* apt-get install git rpm\n$/],
  ['with apt and sudo', ['apt-get', 'sudo'], 0, /^$/],
])('the first step of a user %s', (_name, ...[programs, code, message]) => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-path-'));
  chmodSync(folder, 0o755);
  for (const name of programs) symlinkSync('/bin/false', join(folder, name)); // the script only looks for them
  const options = { input, cwd: '/', env: { PATH: folder }, encoding: 'utf8', ...unprivileged } as const;
  const { status, stderr } = spawnSync('/bin/bash', ['--norc', '-s', 'git', 'rpm'], options);
  rmSync(folder, { recursive: true });
  expect([status, stderr]).toEqual([code, expect.stringMatching(message)]);
});
