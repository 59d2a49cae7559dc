import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import type { Exec } from '../../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../../lib/host/processes/spawn.ts';
import { readAutomaticUpdates } from '../../../../../lib/node/facts/automatic-updates.ts';

let root = '';
beforeEach(() => void (root = mkdtempSync(`${tmpdir()}/updates-`)));
afterEach(() => rmSync(root, { recursive: true }));

function write(file: string, text = '') {
  mkdirSync(dirname(root + file), { recursive: true });
  writeFileSync(root + file, text, { mode: 0o755 });
}

/** Perl runs; each other command prints the text of its last word. */
function read(said: Record<string, string> = {}) {
  const texts = new Map(Object.entries(said));
  const exec: Exec = async (command) =>
    command.argv[0] === 'perl'
      ? localExec(command)
      : { code: 0, stdout: texts.get(command.argv.at(-1) ?? '') ?? '', stderr: '' };
  return readAutomaticUpdates(exec, root);
}

test('needrestart restarts the units that its configuration does not exempt', async () => {
  expect(await read()).toEqual({});
  write('/usr/sbin/needrestart');
  write('/etc/needrestart/needrestart.conf', "$nrconf{restart} = 'a'; $nrconf{override_rc}{qr(^p)} = 0;");
  expect(await read()).toEqual({ needrestart: { mode: 'a', units: ['corosync.service'] } });
});

test.each([
  ['1', { by: 'apt', except: ['corosync'] }],
  ['0', undefined],
])('unattended-upgrades with the interval %s', async (interval, upgrades) => {
  write('/usr/bin/unattended-upgrade');
  const list = 'Unattended-Upgrade::Package-Blacklist';
  const dump = `APT::Periodic::Unattended-Upgrade "${interval}";\n${list} "";\n${list}:: "corosync";\n`;
  expect(await read({ dump })).toEqual({ upgrades });
});

test('the timer of dnf-automatic installs updates only with apply_updates', async () => {
  const upgrades = { by: 'dnf', except: ['corosync*', 'pacemaker*', 'x'] };
  write('/etc/dnf/dnf.conf', '[main]\nexcludepkgs = corosync*, pacemaker*\nexclude=x\n');
  expect(await read({ 'dnf-automatic-install.timer': 'enabled\n' })).toEqual({ upgrades });
  expect(await read({ 'dnf-automatic.timer': 'enabled\n' })).toEqual({});
  write('/etc/dnf/automatic.conf', 'apply_updates = yes\n');
  expect(await read({ 'dnf-automatic.timer': 'enabled\n' })).toEqual({ upgrades });
});
