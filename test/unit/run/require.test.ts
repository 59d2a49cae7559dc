import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

const script = join(import.meta.dirname, '../../../scripts/require');
const unprivileged = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

// test/suites/newcomer/first-steps.ts provokes the other refusals.
test.each([
  ['without apt', ['sudo'], 2, /^This machine has no apt: .*: git rpm\n$/],
  ['without root and sudo', ['apt-get'], 2, /^Packages are missing.* apt-get install git rpm\n$/],
  ['with apt and sudo', ['apt-get', 'sudo'], 0, /^$/],
])('the first step of a user %s', (_name, programs, code, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'cfha-path-'));
  chmodSync(folder, 0o755);
  cpSync(script, join(folder, 'scripts/require'));
  mkdirSync(join(folder, 'node_modules/.installed'), { recursive: true }); // the free space then does not matter
  for (const name of programs) symlinkSync('/bin/false', join(folder, name)); // the script only looks for them
  for (const name of ['sed', 'sort']) symlinkSync(`/usr/bin/${name}`, join(folder, name));
  const options = { cwd: folder, env: { PATH: folder }, encoding: 'utf8', ...unprivileged } as const;
  const { status, stderr } = spawnSync('/bin/bash', ['--norc', 'scripts/require', 'downloads', 'git', 'rpm'], options);
  rmSync(folder, { recursive: true });
  expect([status, stderr]).toEqual([code, expect.stringMatching(message)]);
});
